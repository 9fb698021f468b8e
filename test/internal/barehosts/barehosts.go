// Package barehosts drives a lab whose hosts have nothing of Quorate but its packages. The standalone tests and their benchmark
// share it.
package barehosts

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"time"

	"k8s.io/client-go/tools/clientcmd"

	"github.com/quorate/quorate/test/lab"
)

const (
	// APIAddress is the cluster's virtual IP.
	APIAddress = "10.77.2.100"
	// WebURL is where the guide's nginx answers.
	WebURL = "http://10.77.2.101/"
	// Arbiter is the guide's third machine.
	Arbiter = "node-d"
	// LUN is a blank shared disk that is large enough for the API's data.
	LUN = "/array/disk-1.img"
)

// Options describes such a lab. Its packages are those in QUORATE_DIST if that is set, and otherwise those of make packages.
func Options(name string, hosts int) lab.Options {
	packages := cmp.Or(os.Getenv("QUORATE_DIST"), filepath.Join(os.Getenv("QUORATE_BIN"), "packages"))
	return lab.Options{Name: name, Hosts: hosts, Packages: packages, Disks: 4, DiskSize: 1 << 30}
}

// Connect copies a host's administrator credentials to the lab's kubeconfig. Until ctx ends, clients of that file reach the
// virtual IP through the client host.
func Connect(ctx context.Context, l *lab.Lab, host string) error {
	text, err := l.Exec(ctx, host, "quorate", "kubectl", "config", "view", "--flatten", "--minify")
	if err != nil {
		return err
	}
	return ConnectWith(ctx, l, host, text)
}

// ConnectWith is Connect for a self-contained kubeconfig that the caller has read from the host.
func ConnectWith(ctx context.Context, l *lab.Lab, host, text string) error {
	config, err := clientcmd.Load([]byte(text))
	if err != nil {
		return fmt.Errorf("the kubeconfig of %s: %w", host, err)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	context.AfterFunc(ctx, func() { listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go forward(ctx, l, conn)
		}
	}()
	for _, cluster := range config.Clusters {
		cluster.Server = "https://" + listener.Addr().String()
	}
	return clientcmd.WriteToFile(*config, l.Kubeconfig())
}

func forward(ctx context.Context, l *lab.Lab, outside net.Conn) {
	defer outside.Close()
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	inside, err := l.Dial(ctx, lab.Client, "tcp", APIAddress+":6443")
	if err != nil {
		return
	}
	go func() {
		defer inside.Close()
		io.Copy(inside, outside)
	}()
	io.Copy(outside, inside)
}
