package pki

import (
	"cmp"
	"errors"
	"net/url"
	"os"
	"slices"
	"strings"
)

// Servers returns the URLs at which this host looks for its cluster's API, or nil if it cannot read them.
func (h Host) Servers() []string {
	k, err := readKubeconfig(h.AdminKubeconfig())
	if err != nil {
		return nil
	}
	return k.servers()
}

// BypassProxy makes this process and its children reach the cluster's API directly. Other traffic keeps its proxy.
// Call it before the first HTTP request, because Go reads the variables once.
func (h Host) BypassProxy() error {
	direct := strings.Split(cmp.Or(os.Getenv("NO_PROXY"), os.Getenv("no_proxy"), "localhost"), ",")
	hasProxy := cmp.Or(os.Getenv("HTTPS_PROXY"), os.Getenv("https_proxy")) != ""
	if !hasProxy || slices.Contains(direct, "*") {
		return nil
	}
	for _, server := range h.Servers() {
		if u, err := url.Parse(server); err == nil && !slices.Contains(direct, u.Hostname()) {
			direct = append(direct, u.Hostname())
		}
	}
	list := strings.Join(direct, ",")
	return errors.Join(os.Setenv("NO_PROXY", list), os.Setenv("no_proxy", list))
}
