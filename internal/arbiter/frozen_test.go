package arbiter_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/arbiter"
	"github.com/quorate/quorate/internal/arbiter/arbitertest"
	"github.com/quorate/quorate/internal/testsupport/frozen"
)

// exchange maps the parts of a request and of its response to their text.
type exchange map[string]string

func recordTo(exchanges chan<- exchange) arbitertest.Fault {
	return func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		response := httptest.NewRecorder()
		next.ServeHTTP(response, r)
		e := exchange{
			"request":  fmt.Sprintf("%s %s %s", r.Method, r.URL, body),
			"response": fmt.Sprint(response.Code),
		}
		for _, name := range []string{"Authorization", "If-Match", "If-None-Match"} {
			e["request "+name] = r.Header.Get(name)
		}
		if response.Code == http.StatusOK { // the text of an error may change
			e["response body"] = response.Body.String()
			e["response ETag"] = response.Header().Get("ETag")
		}
		maps.DeleteFunc(e, func(_, text string) bool { return text == "" })
		exchanges <- e
		maps.Copy(w.Header(), response.Header())
		w.WriteHeader(response.Code)
		w.Write(response.Body.Bytes())
	}
}

// While client and server send what they sent in a release, each works with that release's other side.
func TestFrozenProtocol(t *testing.T) {
	want := func(got, want error) {
		t.Helper()
		if !errors.Is(got, want) {
			t.Fatalf("got %v, want %v", got, want)
		}
	}
	ctx := t.Context()
	exchanges := make(chan exchange, 100)
	server := arbitertest.Start(t, recordTo(exchanges))
	client := arbitertest.Client(t, server.Endpoint)

	want(client.Put(ctx, "vote", "", []byte("first")), nil)
	want(client.Put(ctx, "vote", "", []byte("again")), arbiter.ErrChanged)
	object, err := client.Get(ctx, "vote")
	want(err, nil)
	want(client.Put(ctx, "vote", object.ETag, []byte("second")), nil)
	want(client.Put(ctx, "vote", object.ETag, []byte("stale")), arbiter.ErrChanged)
	names, err := client.List(ctx)
	want(err, nil)
	if string(object.Data) != "first" || !slices.Equal(names, []string{"vote"}) {
		t.Errorf("read %q and listed %q", object.Data, names)
	}
	want(client.Delete(ctx, "vote"), nil)
	_, err = client.Get(ctx, "vote")
	want(err, arbiter.ErrNotFound)
	mistyped := server.Endpoint
	mistyped.Key = "wrong"
	_, err = arbitertest.Client(t, mistyped).Get(ctx, "vote")
	want(err, arbiter.ErrKey)
	close(exchanges)

	randomParts := strings.NewReplacer(server.Key, "KEY", object.ETag, `"TAG"`)
	var transcript []exchange
	for e := range exchanges {
		for part, text := range e {
			e[part] = randomParts.Replace(text)
		}
		transcript = append(transcript, e)
	}
	frozen.Unchanged(t, "arbiter/http.json", transcript)
}
