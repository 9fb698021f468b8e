package process

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

const locks = `1: FLOCK  ADVISORY  WRITE 640 00:19:1201 0 EOF
1: -> FLOCK  ADVISORY  WRITE 700 00:19:1201 0 EOF
2: POSIX  ADVISORY  WRITE 641 00:19:1202 0 EOF
3: FLOCK  ADVISORY  WRITE 642 00:19:1202 0 EOF
`

func TestFindHolder(t *testing.T) {
	for file, want := range map[string]int{"00:19:1201": 640, "00:19:1202": 642, "00:19:120": 0} {
		if got, err := findHolder(strings.NewReader(locks), file); got != want || err != nil {
			t.Errorf("process %d holds %s, want %d (%v)", got, file, want, err)
		}
	}
}

// TestRelieve: whoever holds the agent's lock is asked to end, and killed if it does not.
func TestRelieve(t *testing.T) {
	if dir := os.Getenv("QUORATE_TEST_HOLDS"); dir != "" {
		hold(t, dir)
		return
	}
	for name, deaf := range map[string]bool{"ends by itself": false, "is killed": true} {
		t.Run(name, func(t *testing.T) {
			f, err := state.OpenFiles(t.TempDir(), t.TempDir())
			if err != nil {
				t.Fatal(err)
			}
			holder := exec.CommandContext(t.Context(), "/proc/self/exe", "-test.run", "^TestRelieve$")
			holder.Env = append(os.Environ(), "QUORATE_TEST_HOLDS="+f.RunDir)
			if deaf {
				holder.Env = append(holder.Env, "QUORATE_TEST_DEAF=1")
			}
			out, err := holder.StdoutPipe()
			if err != nil {
				t.Fatal(err)
			}
			if err := holder.Start(); err != nil {
				t.Fatal(err)
			}
			if line, err := bufio.NewReader(out).ReadString('\n'); line != "held\n" {
				t.Fatalf("%q, %v", line, err)
			}
			begun := time.Now()
			lock, err := Lock(f, true)
			if err != nil {
				t.Fatal(err)
			}
			defer lock.Close()
			took := time.Since(begun)
			_ = holder.Wait() // how it has ended is looked at below
			status, _ := holder.ProcessState.Sys().(syscall.WaitStatus)
			if status.Signal() != map[bool]syscall.Signal{false: syscall.SIGTERM, true: syscall.SIGKILL}[deaf] || deaf && took < handoverGrace {
				t.Errorf("%s, after %s", holder.ProcessState, took)
			}
			file, err := os.Open(f.RunDir + "/" + state.LockFile)
			if err != nil {
				t.Fatal(err)
			}
			defer file.Close()
			if pid, err := processHolding(file); pid != os.Getpid() || err != nil {
				t.Errorf("process %d holds the lock now: %v", pid, err)
			}
		})
	}
}

// hold is an agent that runs, and may not listen.
func hold(t *testing.T, runDir string) {
	if os.Getenv("QUORATE_TEST_DEAF") != "" {
		signal.Ignore(syscall.SIGTERM)
	}
	lock, err := Lock((&state.Files{RunDir: runDir}), false)
	if err != nil {
		t.Fatal(err)
	}
	defer lock.Close()
	fmt.Println("held")
	time.Sleep(time.Minute)
}
