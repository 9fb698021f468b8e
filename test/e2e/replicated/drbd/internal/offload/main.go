// Command offload runs a guest's stateless servers on a native host, because kube-apiserver does not start within its own timeouts
// under emulation. "offload serve ADDRESS" runs on that host. "offload run ADDRESS PROGRAM ARGS" takes the program's place in the guest.
//
// All state stays in the guest: the API server uses the guest's etcd, and changes to the PKI directory are written back.
package main

import (
	"bytes"
	"context"
	"encoding/gob"
	"io"
	"log"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/durable"
)

const apiPort = "6443"

// files has contents by absolute path.
type files map[string][]byte

// job is a program that runs until its connection closes. The answers are the changed files in WriteBack.
type job struct {
	Command   []string
	Files     files
	WriteBack string
}

func main() {
	if os.Args[1] == "serve" {
		accept(listen(os.Args[2]), execute)
	} else {
		run(os.Args[2], job{Command: os.Args[3:], Files: files{}})
	}
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func run(address string, j job) {
	conn, err := net.Dial("tcp", address)
	must(err)
	own, _, _ := net.SplitHostPort(conn.LocalAddr().String())
	native, _, _ := net.SplitHostPort(address)
	for i, arg := range j.Command {
		switch flag, value, _ := strings.Cut(arg, "="); flag {
		case "--etcd-servers":
			etcd := listen(own + ":0")
			j.Command[i] = flag + "=http://" + etcd.Addr().String()
			go accept(etcd, relayTo("unix", strings.TrimPrefix(value, "unix://")))
			go accept(listen(":"+apiPort), relayTo("tcp", net.JoinHostPort(native, apiPort)))
		case "--audit-policy-file":
			j.Files[value], err = os.ReadFile(value)
			must(err)
		case "--metrics-cert-dir":
			maps.Copy(j.Files, read(value))
		case "--client-ca-file":
			j.WriteBack = filepath.Dir(value)
			fallthrough
		case "--tls-cert-file":
			maps.Copy(j.Files, read(filepath.Dir(value)))
		}
	}
	must(gob.NewEncoder(conn).Encode(j))
	for answers := gob.NewDecoder(conn); ; {
		var changed files
		must(answers.Decode(&changed))
		changed.write()
	}
}

func execute(conn net.Conn) {
	var j job
	if gob.NewDecoder(conn).Decode(&j) != nil {
		return
	}
	j.Files.write()
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	go func() {
		io.Copy(io.Discard, conn)
		cancel()
	}()
	go func() {
		for answers := gob.NewEncoder(conn); j.WriteBack != "" && ctx.Err() == nil; time.Sleep(200 * time.Millisecond) {
			changed := read(j.WriteBack)
			maps.DeleteFunc(changed, func(path string, content []byte) bool { return bytes.Equal(content, j.Files[path]) })
			if len(changed) > 0 {
				maps.Copy(j.Files, changed)
				answers.Encode(changed)
			}
		}
	}()
	cmd := exec.CommandContext(ctx, j.Command[0], j.Command[1:]...)
	cmd.Stderr = os.Stderr
	log.Println(j.Command[0], "has exited:", cmd.Run())
}

// read omits hidden files, which are temporary.
func read(dir string) files {
	found := files{}
	paths, _ := filepath.Glob(filepath.Join(dir, "[^.]*"))
	for _, path := range paths {
		if content, err := os.ReadFile(path); err == nil {
			found[path] = content
		}
	}
	return found
}

func (f files) write() {
	for path, content := range f {
		must(durable.MakeDir(filepath.Dir(path)))
		must(durable.Replace(path, content, 0o600))
	}
}

func listen(address string) net.Listener {
	listener, err := net.Listen("tcp", address)
	must(err)
	return listener
}

func accept(listener net.Listener, serve func(net.Conn)) {
	for {
		conn, err := listener.Accept()
		must(err)
		go func() {
			defer conn.Close()
			serve(conn)
		}()
	}
}

func relayTo(network, address string) func(net.Conn) {
	return func(near net.Conn) {
		far, err := net.Dial(network, address)
		if err != nil {
			time.Sleep(time.Second) // quick retries would take the guest's processor from etcd
			return
		}
		go func() {
			defer far.Close()
			io.Copy(far, near)
		}()
		io.Copy(near, far)
	}
}
