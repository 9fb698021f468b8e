package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

const (
	memorySamples   = 10
	anonymousMemory = `awk '/^RssAnon:/ { print $2 }' /proc/$(pgrep --oldest --full '^[^ ]*quorate-agent run')/status`
)

func compareMemory(ctx context.Context) error {
	now, err := agentMemory(ctx, os.Getenv("QUORATE_BIN"))
	if err != nil {
		return err
	}
	fmt.Printf("anonymous memory of an agent without machines: %.2f MB\n", now)
	if *baseline == "" {
		fmt.Println("it is not compared: name the programs of another version with -baseline")
		return nil
	}
	before, err := agentMemory(ctx, *baseline)
	if err != nil {
		return err
	}
	fmt.Printf("with the baseline: %.2f MB; the difference is %+.2f MB (budget: +1 MB)\n", before, now-before)
	return nil
}

// agentMemory returns the mean in MB over the demo's three agents, and over the second half of their idle time.
func agentMemory(ctx context.Context, programs string) (mean float64, err error) {
	hosts := []string{"node-a", "node-b", "node-c"}
	err = onLab(ctx, lab.Options{BinDir: programs, Manifests: "config/samples/demo"}, func(l *lab.Lab) error {
		api, err := observe.New(l.Kubeconfig(), "demo")
		if err != nil {
			return err
		}
		if err := cmp.Or(api.WaitOnline(ctx, patience, "shop", ""), tick.Sleep(ctx, *idle/2)); err != nil {
			return err
		}
		for i := range memorySamples * len(hosts) {
			out, err := l.Exec(ctx, hosts[i%len(hosts)], "sh", "-ec", anonymousMemory)
			kib, parseErr := strconv.Atoi(strings.TrimSpace(out))
			pause := *idle / 2 / memorySamples / time.Duration(len(hosts))
			if err := cmp.Or(err, parseErr, tick.Sleep(ctx, pause)); err != nil {
				return err
			}
			mean += float64(kib) * 1024 / 1e6 / memorySamples / float64(len(hosts))
		}
		return nil
	})
	return mean, err
}
