package causes

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab/controlplane"
	"github.com/quorate/quorate/test/lab/protocol"
)

// etcdRequest has the fields of all requests that the test sends to etcd's JSON gateway.
type etcdRequest struct {
	Key      []byte `json:"key,omitempty"`
	Value    []byte `json:"value,omitempty"`
	Revision string `json:"revision,omitempty"`
	Physical bool   `json:"physical,omitempty"`
	Action   string `json:"action,omitempty"`
	Alarm    string `json:"alarm,omitempty"`
	MemberID string `json:"memberID,omitempty"`
}

// etcdResponse is what the test reads of any response.
type etcdResponse struct {
	Header struct {
		Revision string `json:"revision"`
		MemberID string `json:"member_id"`
	} `json:"header"`
	// Message is the error, if there is one.
	Message string `json:"message"`
}

func callEtcd(c *e2etest.Test, path string, in etcdRequest) (out etcdResponse) {
	c.Helper()
	client := &http.Client{Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			return c.Dial(ctx, protocol.API, network, address)
		},
	}}
	body, err := json.Marshal(in)
	c.Must(err)
	c.Eventually("etcd to answer "+path, func(ctx context.Context) error {
		request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://127.0.0.1:2379/v3/"+path, bytes.NewReader(body))
		if err != nil {
			return err
		}
		response, err := client.Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		raw, err := io.ReadAll(response.Body)
		if err != nil {
			return err
		}
		return json.Unmarshal(raw, &out)
	})
	return out
}

// useSmallQuota restarts the lab's etcd with a quota of 32 MiB, until the test ends.
func useSmallQuota(c *e2etest.Test) {
	c.Helper()
	api := c.Host(protocol.API)
	command := api.Run(`tr '\0' ' ' </proc/$(pgrep -x etcd)/cmdline`)
	c.Must(c.StopProcess(c.Ctx, protocol.API, controlplane.Etcd))
	api.Eventually("! pgrep -x etcd")
	api.Run(`setsid $1 --quota-backend-bytes=33554432 >/run/etcd.log 2>&1 </dev/null & echo $! >/run/etcd.pid`, strings.TrimSpace(command))
	c.Defer(func(c *e2etest.Test) {
		c.Host(protocol.API).Run("kill $(cat /run/etcd.pid)")
		c.Host(protocol.API).Eventually("! pgrep -x etcd")
		c.Must(c.StartProcess(c.Ctx, protocol.API, controlplane.Etcd))
	})
}

func TestFullEtcd(t *testing.T) {
	c := bed.Begin(t)
	useSmallQuota(c)
	c.Must(c.Cluster.SetAutonomy(c.Ctx, "demo", v1alpha1.AutonomyEnabled))
	awaitStatus(c, "demo: Healthy")

	filler := etcdRequest{Key: []byte("filler"), Value: make([]byte, 1<<20)}
	for puts := 0; !strings.Contains(callEtcd(c, "kv/put", filler).Message, "space exceeded"); puts++ {
		if puts > 200 {
			t.Fatal("etcd does not enforce its quota")
		}
	}
	if out := awaitStatus(c, "EtcdFull", "etcdctl alarm disarm"); strings.Contains(out, "restore the hosts") {
		t.Error("status blames the hosts")
	}
	for _, host := range c.Hosts {
		awaitAgentStatus(c, host, "EtcdFull", "etcdctl alarm disarm")
	}
	if out := c.Host("node-b").Eventually(agentBinary + " move rg/shop node-c -n demo"); !strings.Contains(out, "Online on node-c") {
		t.Errorf("moving a group on a host:\n%s", out)
	}

	// The cure that status names.
	header := callEtcd(c, "kv/deleterange", etcdRequest{Key: filler.Key}).Header
	callEtcd(c, "kv/compaction", etcdRequest{Revision: header.Revision, Physical: true})
	callEtcd(c, "maintenance/defragment", etcdRequest{})
	callEtcd(c, "maintenance/alarm", etcdRequest{Action: "DEACTIVATE", Alarm: "NOSPACE", MemberID: header.MemberID})
	c.AwaitJournal(false, c.Hosts...)
	c.AwaitOnline("shop", "node-c")
	awaitStatus(c, "demo: Healthy")
}
