package peers

import (
	"context"
	"encoding/xml"
	"fmt"
	"strings"
	"time"

	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

// pacemaker runs corosync and Pacemaker on each host, with fencing that succeeds at once.
type pacemaker struct {
	workload workload
	// token is corosync's token timeout in milliseconds, or 0 for the default.
	token int
	lab   *lab.Lab
}

func (p *pacemaker) prepare(options *lab.Options, _ string) error {
	options.NoControlPlane = true
	return requirePrograms("/usr/sbin/corosync", "/usr/sbin/pacemakerd", "/usr/sbin/crm_mon", "/usr/lib/ocf/resource.d/heartbeat/IPaddr2")
}

// start lets the other hosts elect the designated controller before the victim joins.
func (p *pacemaker) start(ctx context.Context, l *lab.Lab) error {
	p.lab = l
	if p.workload == fullStack {
		if _, err := l.Exec(ctx, survivor, "mkfs.ext4", "-q", "-F", "-E", "lazy_itable_init=0,lazy_journal_init=0,nodiscard", "/array/disk-1.img"); err != nil {
			return err
		}
	}
	for _, host := range hosts[:2] {
		if err := p.boot(ctx, host); err != nil {
			return err
		}
	}
	if _, err := p.await(ctx, 2); err != nil {
		return err
	}
	return p.boot(ctx, victim)
}

func (p *pacemaker) boot(ctx context.Context, host string) error {
	return runScript(ctx, p.lab, host, "pacemaker.sh.tmpl", struct {
		Hosts     []string
		Token     int
		FullStack bool
	}{hosts, p.token, p.workload == fullStack})
}

// rejoin first removes the constraint of the last move, which would pull the workload back.
func (p *pacemaker) rejoin(ctx context.Context) error {
	if _, err := p.lab.Exec(ctx, survivor, "crm_resource", "--clear", "--resource", "ip"); err != nil {
		return err
	}
	return p.boot(ctx, victim)
}

func (p *pacemaker) settle(ctx context.Context) (string, error) { return p.await(ctx, len(hosts)) }

func (p *pacemaker) move(ctx context.Context, _ string) error {
	_, err := p.lab.Exec(ctx, survivor, "crm_resource", "--move", "--resource", "ip", "--node", victim)
	return err
}

// await waits until the given number of hosts is online, the workload runs, and the controller has nothing left to do.
func (p *pacemaker) await(ctx context.Context, online int) (owner string, err error) {
	err = observe.Wait(ctx, timeout, "Pacemaker is idle and runs the workload", func(ctx context.Context) (bool, string, error) {
		if err := sleep(ctx, 100*time.Millisecond); err != nil { // crm_mon is too expensive to run without a pause
			return false, "", err
		}
		out, err := p.lab.Exec(ctx, survivor, "crm_mon", "--output-as=xml", "--inactive")
		if err != nil {
			return false, "", err
		}
		var status pacemakerStatus
		if err := xml.Unmarshal([]byte(out), &status); err != nil {
			return false, "", err
		}
		if owner = status.owner(online); owner == "" {
			return false, fmt.Sprintf("%+v", status), nil
		}
		state, err := p.lab.Exec(ctx, survivor, "crmadmin", "--quiet", "--status", status.Controller.Name)
		return strings.Contains(state, "S_IDLE"), "the controller is in " + state, err
	})
	return owner, err
}

// pacemakerStatus is the part of crm_mon's output that the benchmark reads.
type pacemakerStatus struct {
	Controller struct {
		Name string `xml:"name,attr"`
	} `xml:"summary>current_dc"`
	Nodes []struct {
		Online  bool `xml:"online,attr"`
		Pending bool `xml:"pending,attr"`
	} `xml:"nodes>node"`
	Resources []struct {
		ID    string `xml:"id,attr"`
		Role  string `xml:"role,attr"`
		Nodes []struct {
			Name string `xml:"name,attr"`
		} `xml:"node"`
	} `xml:"resources>resource"`
}

// owner returns the host of the virtual IP, or "" unless the given number of hosts is online and every resource runs once.
func (s pacemakerStatus) owner(online int) (owner string) {
	for _, n := range s.Nodes {
		if n.Online && !n.Pending {
			online--
		}
	}
	if online != 0 || s.Controller.Name == "" {
		return ""
	}
	for _, r := range s.Resources {
		if r.Role != "Started" || len(r.Nodes) != 1 {
			return ""
		}
		if r.ID == "ip" {
			owner = r.Nodes[0].Name
		}
	}
	return owner
}
