package appsocket

import (
	"context"
	"encoding/json"
	"errors"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/sharedwriters"
)

func TestWriters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var failure error
		lostAt, view := time.Now().Add(writersWait+3500*time.Millisecond), make(chan struct{})
		time.AfterFunc(time.Until(lostAt), func() { view <- struct{}{} })
		e := &Endpoint{opts: Options{NextView: func() <-chan struct{} { return view }}}
		e.opts.Writers = func(context.Context, string) (Writers, error) {
			list := Writers{Self: 1, Writers: []sharedwriters.Writer{{ID: 1, Node: "a"}}}
			if time.Now().Before(lostAt) {
				list.Writers = append(list.Writers, sharedwriters.Writer{ID: 2, Node: "b"})
			}
			return list, failure
		}
		get := func(known string, code, writers int) (list Writers) {
			t.Helper()
			w := httptest.NewRecorder()
			e.newServer(t.Context()).Handler.ServeHTTP(w, httptest.NewRequest("GET", "/v1/disks/raw/writers?known="+known, nil))
			if _ = json.Unmarshal(w.Body.Bytes(), &list); w.Code != code || len(list.Writers) != writers {
				t.Errorf("got %d %s", w.Code, w.Body)
			}
			return list
		}
		both := get("", 200, 2)
		get(both.Version, 200, 2)
		if get(both.Version, 200, 1); !time.Now().Equal(lostAt) {
			t.Errorf("the reply came %s after the view", time.Since(lostAt))
		}
		failure = errors.New("no quorum")
		get("", 503, 0)
		failure = ErrNoSuchDisk
		get("", 404, 0)
	})
}
