package keepalived

import (
	"fmt"
	"strings"
	"testing"
)

func TestScriptWaitsForEveryAddress(t *testing.T) {
	const count = 2*maxDependencies + 3
	var addresses strings.Builder
	for i := range count {
		fmt.Fprintf(&addresses, "10.20.0.%d/24;", 100+i)
	}
	text := lines("vrrp_instance V {;interface eth0;virtual_router_id 80;virtual_ipaddress {;" + addresses.String() + "};notify_master /bin/true;}")
	r, err := tryImport(true, text, text)
	if err != nil {
		t.Fatal(err)
	}
	if out := linted(t, r); !strings.Contains(out, "some addresses of group v depend on others") {
		t.Errorf("the chain is not reported:\n%s", out)
	}
	needed, found := map[string]bool{r.Resources[len(r.Resources)-1].Name: true}, 0
	for i := range r.Resources {
		res := r.Resources[len(r.Resources)-1-i]
		if !needed[res.Name] {
			continue
		}
		for _, d := range res.Spec.DependsOn {
			needed[d.Name] = true
		}
		if res.Spec.IPAddress != nil {
			found++
		}
	}
	if found != count {
		t.Errorf("the script waits for %d of %d addresses", found, count)
	}
}
