package genericapplication

import (
	"strings"
	"testing"
)

func TestOneShotSaysHowItEnded(t *testing.T) {
	for script, want := range map[string]string{"kill -SEGV $$": "was killed by SIGSEGV", "exit 200": "exited with status 200"} {
		app, inst := New(), instance(t, shell(script, `"mode":"OneShot"`))
		if err := app.Online(t.Context(), inst); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", script, err, want)
		}
		must(t, app.Terminate(t.Context(), inst))
	}
}
