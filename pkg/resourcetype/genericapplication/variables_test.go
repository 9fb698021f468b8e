package genericapplication

import (
	"context"
	"os"
	"strings"
	"testing"
	"time"
)

func TestProbeKeepsSecretsThatTheProcessHasDropped(t *testing.T) {
	const secret = `"env":[{"name":"PASSWORD","valueFrom":{"secretKeyRef":{"name":"s","key":"k"}}}]`
	const health = `"health":{"isAlive":{"exec":{"command":["/bin/sh","-c","test \"$PASSWORD\" = old && grep -qx sleep /proc/$(cat $0)/comm","/PID"]}}}`
	pidFile := t.TempDir() + "/pid"
	app := New()
	inst := instance(t, shell(`echo $$ >`+pidFile+`; exec env -i sleep 1000`, secret, strings.Replace(health, "/PID", pidFile, 1)))
	inst.Variables = map[string]string{"PASSWORD": "old"}
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	must(t, app.Online(ctx, inst))
	inst.Variables = nil
	must(t, New().IsAlive(ctx, inst))
	must(t, app.Offline(ctx, inst))
	if _, err := os.Stat(variablesPath(inst)); err == nil {
		t.Error("the values remain after the stop")
	}
}
