package container

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	containerd "github.com/containerd/containerd/v2/client"
	"github.com/containerd/containerd/v2/core/containers"
	"github.com/containerd/containerd/v2/core/mount"
	"github.com/containerd/containerd/v2/pkg/oci"
	"github.com/moby/sys/user"
)

// usualPath is where an image that does not say has its programs.
const usualPath = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// fromImage takes over what the image says of its process, where the plan says nothing else: command, variables, directory, user.
//
// Package oci can do so too. But what it reads the image's users with brings templates into the program, with which the linker must keep
// every method of every type: 10 MB that each host would have in memory (TestAgentIsSmall).
func fromImage(image containerd.Image, p *plan) oci.SpecOpts {
	return func(ctx context.Context, client oci.Client, c *containers.Container, s *oci.Spec) error {
		config, err := configOf(ctx, image)
		if err != nil {
			return fmt.Errorf("reading the image %s: %w", p.image, err)
		}
		if s.Process.Env = config.env; len(config.env) == 0 {
			s.Process.Env = []string{usualPath}
		}
		s.Process.Cwd = cmp.Or(p.workingDir, config.workingDir, "/")
		if s.Process.Args = p.command; len(p.command) == 0 {
			s.Process.Args = config.command
		}
		who, err := userOf(ctx, client, c, p, config.user)
		switch {
		case err == nil:
		case p.user != "":
			return fmt.Errorf("container.user %q: %w; use numeric IDs (UID:GID) if the image does not define the name", p.user, err)
		case image == nil:
			return err
		default:
			return fmt.Errorf("the user %q of the image %s: %w; set another user in container.user", config.user, p.image, err)
		}
		s.Process.User.UID, s.Process.User.GID = uint32(who.Uid), uint32(who.Gid) //nolint:gosec // the library allows no others
		s.Process.User.AdditionalGids = []uint32{s.Process.User.GID}
		if p.user != "" {
			return nil // and in none of the groups that the image gives its own
		}
		for _, group := range who.Sgids {
			if group != who.Gid {
				s.Process.User.AdditionalGids = append(s.Process.User.AdditionalGids, uint32(group)) //nolint:gosec // as above
			}
		}
		return nil
	}
}

// userOf finds the plan's user, or else the image's, in the container's own file system.
func userOf(ctx context.Context, client oci.Client, c *containers.Container, p *plan, ofImage string) (*user.ExecUser, error) {
	if root := p.root(); root != nil {
		return userIn(root.source, p.user)
	}
	mounts, err := client.SnapshotService(c.Snapshotter).Mounts(ctx, c.SnapshotKey)
	if err != nil {
		return nil, err
	}
	var who *user.ExecUser
	err = mount.WithReadonlyTempMount(ctx, mounts, func(root string) error {
		who, err = userIn(root, cmp.Or(p.user, ofImage))
		return err
	})
	return who, err
}

// imageConfig is what an image says about its process.
type imageConfig struct {
	env, command     []string
	user, workingDir string
}

// configOf reads an image's configuration. A container without an image has the defaults of a server.
func configOf(ctx context.Context, image containerd.Image) (imageConfig, error) {
	if image == nil {
		return imageConfig{command: []string{defaultInit}}, nil
	}
	described, err := image.Spec(ctx)
	c := described.Config
	return imageConfig{env: c.Env, command: slices.Concat(c.Entrypoint, c.Cmd), user: c.User, workingDir: c.WorkingDir}, err
}
