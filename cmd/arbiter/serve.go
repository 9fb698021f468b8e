package main

import (
	"fmt"
	"log/slog"
	"net"
	"runtime"
	"runtime/debug"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/internal/arbiter/server"
)

// The server waits for the disk and the network, so it trades processor time for memory.
const (
	gcPercent  = 25
	processors = 2
)

func serveCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "serve", Short: "Serve the registered clusters", Args: cobra.NoArgs}
	address := cmd.Flags().String("listen", ":"+defaultPort, "TCP address to listen on")
	return withDirectory(cmd, func(dir server.Directory, _ []string) error {
		debug.SetGCPercent(gcPercent)
		runtime.GOMAXPROCS(processors)
		listener, err := new(net.ListenConfig).Listen(cmd.Context(), "tcp", *address)
		if err != nil {
			return fmt.Errorf("%w; choose another address with --listen", err)
		}
		return server.Serve(cmd.Context(), listener, dir, slog.New(slog.NewTextHandler(cmd.ErrOrStderr(), nil)))
	})
}
