package peers

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"slices"
	"time"

	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

// keepalived runs one VRRP instance on each host. The victim has the highest priority, so it takes over when another master stops.
type keepalived struct {
	advert time.Duration
	// priority is the victim's. Each other host has 10 less than the next.
	priority int
	realtime bool
	lab      *lab.Lab
	// stopped is the host whose keepalived the last move has stopped, until settle starts it again.
	stopped string
}

func (k *keepalived) prepare(options *lab.Options, _ string) error {
	options.NoControlPlane = true
	return requirePrograms("/usr/sbin/keepalived")
}

func (k *keepalived) start(ctx context.Context, l *lab.Lab) error {
	k.lab = l
	for _, host := range slices.Backward(hosts) {
		if err := k.boot(ctx, host); err != nil {
			return err
		}
	}
	return nil
}

func (k *keepalived) boot(ctx context.Context, host string) error {
	return runScript(ctx, k.lab, host, "keepalived.sh.tmpl", struct {
		Advert   float64
		Priority int
		Realtime bool
	}{k.advert.Seconds(), k.priority - 10*(len(hosts)-1-slices.Index(hosts, host)), k.realtime})
}

func (k *keepalived) rejoin(ctx context.Context) error { return k.boot(ctx, victim) }

var vrrpState = regexp.MustCompile(`Entering (\w+) STATE`)

func (k *keepalived) settle(ctx context.Context) (owner string, err error) {
	if err := k.restartStopped(ctx); err != nil {
		return "", err
	}
	err = observe.Wait(ctx, timeout, "keepalived has one master and two backups", func(context.Context) (bool, string, error) {
		byState := map[string][]string{}
		for _, host := range hosts {
			log, err := os.ReadFile(k.lab.LogFile(host, "keepalived"))
			if err != nil {
				return false, "", err
			}
			if states := vrrpState.FindAllSubmatch(log, -1); len(states) > 0 {
				state := string(states[len(states)-1][1])
				byState[state] = append(byState[state], host)
			}
		}
		if len(byState["MASTER"]) != 1 || len(byState["BACKUP"]) != len(hosts)-1 {
			return false, fmt.Sprint(byState), nil
		}
		owner = byState["MASTER"][0]
		return true, "", nil
	})
	if err != nil {
		return "", err
	}
	// A backup that has just started must hear the master once.
	return owner, sleep(ctx, k.advert)
}

func (k *keepalived) restartStopped(ctx context.Context) error {
	host := k.stopped
	if host == "" {
		return nil
	}
	k.stopped = ""
	if _, err := k.lab.Exec(ctx, host, "timeout", "20", "sh", "-c", "while [ -e /run/keepalived.pid ]; do sleep 0.05; done"); err != nil {
		return fmt.Errorf("waiting for keepalived to exit: %w", err)
	}
	return k.boot(ctx, host)
}

// move stops the master, which then advertises priority 0. That is keepalived's fastest handover.
func (k *keepalived) move(ctx context.Context, owner string) error {
	k.stopped = owner
	_, err := k.lab.Exec(ctx, owner, "sh", "-ec", `read -r pid </run/keepalived.pid; kill "$pid"`)
	return err
}
