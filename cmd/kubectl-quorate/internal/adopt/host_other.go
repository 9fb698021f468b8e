//go:build !linux

package adopt

import "errors"

func thisHost() (host, error) {
	return nil, errors.New("run the command on the host of the cluster that has the container")
}
