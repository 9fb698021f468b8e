package balancer

import (
	"fmt"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype/container/containertest"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab/crowd"
)

// containers is the sample, whose image the tests make themselves: with a web server of the same name.
const (
	containers = "../../../config/samples/balancer-containers.yaml"
	webImage   = "docker.io/library/nginx:1.29"
	// The first process of a container has to heed a signal itself.
	webServer = "#!/bin/sh\ntrap exit TERM QUIT\nbusybox httpd -f -p 80 -h /usr/share/nginx/html &\nwait\n"
)

func saveWebImage(t *testing.T) string {
	t.Helper()
	script := filepath.Join(t.TempDir(), "nginx")
	beside.Must(t, os.WriteFile(script, []byte(webServer), 0o600))
	image := containertest.Box(webImage)
	image.Files["bin/nginx"] = script
	image.Text = map[string]string{"usr/share/nginx/html/index.html": "nobody"}
	return beside.SaveImage(t, image)
}

// TestContainers: the sample works as written, on one host and on two. Each container is a member, and the others take its clients when it fails.
func TestContainers(t *testing.T) {
	c := bed.Begin(t)
	image := saveWebImage(t)
	for _, host := range []string{"node-b", "node-c"} {
		beside.RunContainerd(t, c.Ctx, c.Lab, host)
	}
	beside.ImportImage(t, c.Ctx, c.Lab, "node-c", image)
	c.Create(c.ReadFile(containers), func(c *e2etest.Test) { beside.StopContainerd(c.Ctx, c.Lab, c.Hosts...) })
	answeredBy(c, "duo-1 on node-c", "duo-2 on node-c")
	// The private network's table is pinned, and a flush leaves it and the restored shared one.
	c.Host("node-c").Exec("nft", "flush", "ruleset")
	answeredBy(c, "duo-1 on node-c", "duo-2 on node-c")
	c.Host("node-c").Run("test $(nft list tables | grep -c quorate-private) = 2")
	beside.ImportImage(t, c.Ctx, c.Lab, "node-b", image)
	answeredBy(c, "duo-1 on node-b", "duo-1 on node-c", "duo-2 on node-b", "duo-2 on node-c")
	c.PowerCut("node-c")
	answeredBy(c, "duo-1 on node-b", "duo-2 on node-b")
	c.PowerOn("node-c")
}

// answeredBy waits until these containers share the sample's address, and has clients ask them.
func answeredBy(c *e2etest.Test, want ...string) {
	c.Helper()
	c.AwaitResource("duo-share", fmt.Sprintf("the address is shared by %v", want), func(r *v1alpha1.Resource) bool {
		var have []string
		for _, m := range r.Status.Members {
			if m.Balancer == nil || m.State != v1alpha1.ResourceOnline {
				continue
			}
			for _, s := range m.Balancer.Shares {
				if s.Rule == "web" && s.Buckets == int32(4096/len(want)) {
					have = append(have, s.Container+" on "+m.Node)
				}
			}
		}
		slices.Sort(have)
		return slices.Equal(have, want)
	})
	cl := watch(c.T)
	cl.stream = people.Come(crowd.From(nobodyYet), perSecond, patience, crowd.Service{Address: netip.MustParseAddrPort("10.77.2.132:80"), Page: true})
	nobodyYet += 10_000
	cl.while(c.Ctx, time.Second)
	by := map[string]bool{}
	for _, v := range cl.leave() {
		by[v.Host] = true
	}
	if got := slices.Sorted(maps.Keys(by)); !slices.Equal(got, want) {
		c.Errorf("answered by %q, want %q", got, want)
	}
}
