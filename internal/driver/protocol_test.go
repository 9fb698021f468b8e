package driver

import (
	"reflect"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/printable"
	"github.com/quorate/quorate/internal/testsupport/frozen"
)

const description = "protocol 1 2\nsummary Serves a café\ncontained yes\nparameter path required Where it is\nparameter _b2 optional\nok\n"

func parse(action Action, text string) (Reply, error) {
	return (&parser{action: action}).parse(strings.NewReader(text))
}

func TestDescription(t *testing.T) {
	want := Reply{Result: OK, Description: Description{
		Summary: "Serves a café", Contained: true, Parameters: []Parameter{{"path", true, "Where it is"}, {"_b2", false, ""}},
	}}
	for name, text := range map[string]string{
		"plain": description, "CRLF": strings.ReplaceAll(description, "\n", "\r\n"), "no final newline": strings.TrimSpace(description),
		"blank lines and indentation": strings.ReplaceAll(description, "\n", " \n\n\t"), "tabs": strings.ReplaceAll(description, " ", "\t"),
	} {
		if got, err := parse(Describe, text); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, %v", name, got, err)
		}
	}
}

func TestInvalidReplies(t *testing.T) {
	for _, tc := range []struct {
		action     Action
		text, want string
	}{
		{Describe, "protocol 2 3\nnew words\n", `speaks protocol "2 3", and this agent speaks only 1`},
		{Describe, "ok\n", `expected "protocol 1" first`},
		{Describe, "protocol 1\nok\n", `"contained yes" or "contained no"`},
		{Describe, "protocol 1\ncontained no\ncontained yes\n", `line 3 of its reply: "contained yes" is not a reply`},
		{Describe, "protocol 1\nparameter a-b required\n", `name "a-b"`},
		{Describe, "protocol 1\nparameter a The path\n", `expected "required" or "optional"`},
		{Describe, "protocol 1\nparameter a required\nparameter a optional\n", "declared twice"},
		{Online, "stopped\n", `"stopped" is not a reply to online`},
		{IsAlive, "progress\n", `"progress" is not a reply to isAlive`},
		{IsAlive, "\x1b[32mok\n", `"\u001b[32mok" is not a reply`},
		{Offline, "failed no\nok\n", "follows the result failed"},
		{Online, "progress " + strings.Repeat("x", maxLine), "longer than 1024 bytes"},
		{Online, strings.Repeat("progress\n", maxLines+1), "more than 100000 lines"},
	} {
		if got, err := parse(tc.action, tc.text); err == nil || !strings.Contains(err.Error(), tc.want) || got.Result != "" {
			t.Errorf("%s %.40q: got %+v, %v; want an error with %q", tc.action, tc.text, got, err, tc.want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, seed := range []string{description, "progress a\nok\n", "stopped x", "failed \x1b]0;x\a\xff\n"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, action := range []Action{Describe, Online, IsAlive} {
			var shown []string
			r, err := (&parser{action: action, onProgress: func(s string) { shown = append(shown, s) }}).parse(strings.NewReader(text))
			if err != nil {
				shown = append(shown, err.Error())
			}
			shown = append(shown, r.Message, r.Description.Summary)
			for _, p := range r.Description.Parameters {
				shown = append(shown, p.Name, p.Summary)
			}
			for _, s := range shown {
				if printable.Line(s) != s {
					t.Errorf("%s: %q is not safe to print", action, s)
				}
			}
			if r.Result != "" && (err != nil || !strings.Contains(text, string(r.Result))) {
				t.Errorf("%s: result %q with error %v", action, r.Result, err)
			}
		}
	})
}

// Drivers are written against the protocol, so the replies of version 1 must keep their meaning, and its requests their form.
func TestFrozenProtocol(t *testing.T) {
	for action, text := range map[Action]string{
		Describe: description, Validate: "failed no such device\n", Online: "progress mounting\nprogress\nok\n", Offline: "progress draining\nok done\n",
		Terminate: "ok\n", LooksAlive: "stopped\n", IsAlive: "stopped no process\n",
	} {
		frozen.Each(t, "driver/1/"+string(action), func() ([]byte, error) { return []byte(text), nil }, func(t *testing.T, s frozen.Sample) {
			got, err := parse(action, string(s.Bytes))
			if err != nil {
				t.Fatal(err)
			}
			frozen.WantValues(t, s, got)
		})
	}
	call := Call{Timeout: DescribeTimeout, Parameters: map[string]string{"path": "/a b"}, Secrets: map[string]string{"key": "k"}}
	env := []byte(strings.Join(call.environment(), "\n") + "\n")
	frozen.Each(t, "driver/1/environment", func() ([]byte, error) { return env, nil }, func(t *testing.T, s frozen.Sample) {
		for line := range strings.Lines(string(s.Bytes)) {
			if !strings.Contains("\n"+string(env), "\n"+line) {
				t.Errorf("drivers no longer get %s", line)
			}
		}
	})
}
