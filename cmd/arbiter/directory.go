package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/internal/arbiter/server"
	"github.com/quorate/quorate/internal/durable"
)

// withDirectory gives a command the flag --dir, and runs it on that directory.
func withDirectory(cmd *cobra.Command, run func(dir server.Directory, args []string) error) *cobra.Command {
	path := cmd.Flags().String("dir", "/var/lib/quorate-arbiter", "directory with the arbiter's data")
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		dir, err := enter(*path)
		if err == nil {
			err = run(dir, args)
		}
		if errors.Is(err, fs.ErrPermission) {
			return fmt.Errorf("%w; run this as root or as the owner of %s, who must own all files in it", err, *path)
		}
		return err
	}
	return cmd
}

// enter creates the directory if necessary. Root continues as the directory's owner, so that the service can read the new files.
func enter(path string) (server.Directory, error) {
	if err := durable.MakeDir(path); err != nil {
		return "", err
	}
	var owner syscall.Stat_t
	if err := syscall.Stat(path, &owner); err != nil {
		return "", fmt.Errorf("reading %s: %w", path, err)
	}
	if os.Geteuid() != 0 || owner.Uid == 0 {
		return server.Directory(path), nil
	}
	// systemd keeps the directory below one that only root may enter, so the owner needs a relative path.
	if err := os.Chdir(path); err != nil {
		return "", err
	}
	if err := errors.Join(syscall.Setgroups(nil), syscall.Setgid(int(owner.Gid)), syscall.Setuid(int(owner.Uid))); err != nil {
		return "", fmt.Errorf("becoming the owner of %s: %w", path, err)
	}
	return ".", nil
}
