package demo

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// live shows what `kubectl quorate status --watch` tells, line by line, until the returned function is called.
func (d *demo) live(ctx context.Context) (stop func(), err error) {
	plugin := filepath.Join(d.Up.BinDir, "kubectl-quorate")
	if _, err := os.Stat(plugin); errors.Is(err, os.ErrNotExist) {
		d.say("kubectl quorate is still compiling; the next demo shows its live status here")
		return func() {}, nil
	}

	ctx, cancel := context.WithCancel(ctx)
	command := exec.CommandContext(ctx, plugin, "status", "--watch")
	command.Env = append(os.Environ(), "KUBECONFIG="+d.lab.Kubeconfig())
	lines, err := command.StdoutPipe()
	if err == nil {
		err = command.Start()
	}
	if err != nil {
		cancel()
		return nil, fmt.Errorf("watching the cluster's status: %w", err)
	}
	d.say("$ kubectl quorate status --watch")
	shown := make(chan struct{})
	go func() {
		defer close(shown)
		for text := bufio.NewScanner(lines); text.Scan(); {
			d.quote(text.Text())
		}
	}()
	return func() {
		cancel()
		<-shown
		_ = command.Wait() // it was killed
	}, nil
}
