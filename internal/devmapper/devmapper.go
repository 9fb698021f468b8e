// Package devmapper runs the tools that change device-mapper devices: dmsetup, LVM and those of multipath.
package devmapper

import (
	"context"
	"fmt"
	"os"

	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/blockdev"
)

// Run runs a tool and returns its standard output. It returns only after the tool has exited.
func Run(ctx context.Context, name string, args ...string) (string, error) {
	env := []string{"LVM_SUPPRESS_FD_WARNINGS=1"}
	if _, err := os.Stat("/run/udev/control"); err != nil {
		env = append(env, "DM_DISABLE_UDEV=1") // the tool must create the device nodes itself
	}
	return proc.Output(ctx, proc.Command{Path: name, Args: args, Env: env})
}

// Setup runs a dmsetup command on a device.
func Setup(ctx context.Context, d blockdev.Device, verb string, args ...string) (string, error) {
	return Run(ctx, "dmsetup", append([]string{verb, "--major", fmt.Sprint(d.Major), "--minor", fmt.Sprint(d.Minor)}, args...)...)
}
