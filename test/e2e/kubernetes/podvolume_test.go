package kubernetes

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab/protocol"
)

// installDriver writes a FlexVolume driver that logs its attachments. Kubernetes' attach controller treats it as it
// treats a CSI driver.
const installDriver = `mkdir -p "$1/test~disk" && cd "$1/test~disk" && cat >.new <<'END' && chmod +x .new && mv .new disk
#!/bin/sh
case $1 in
attach | detach) echo "$1 $3" >>/tmp/attachments ;;
mountdevice) mkdir -p "$2" && mount -t tmpfs disk "$2" ;;
init | waitforattach | isattached) ;;
*) echo '{"status": "Not supported"}' && exit ;;
esac
echo '{"status": "Success", "capabilities": {"attach": true}, "device": "/dev/null", "attached": true}'
END`

const volume = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data, namespace: default}
spec: {volumeName: data, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: data}
spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1Mi}, flexVolume: {driver: test/disk}}
`

func TestReleaseByHand(t *testing.T) {
	e2etest.Long(t)
	c := bed.Begin(t)
	c.Helm(upgrade("manager.releasePodsAfter=12s", "--wait")...)
	for _, host := range c.Hosts {
		c.Patch(c.Node(host), `{"spec": {"fencing": null}}`)
	}
	create(c, writer)
	lost := writerOn(c, c.Hosts)
	c.PowerCut(lost)
	c.Await("status asks for a confirmation", func(context.Context) (bool, string, error) {
		time.Sleep(time.Second)
		out, _ := c.TryQuorate("status")
		return strings.Contains(out, "its pods wait"), out, nil
	})
	writerOn(c, []string{lost})
	c.Host(c.Others(lost)[0]).Run("quorate-agent fence confirm --node $1 --generation last --reason off", lost)
	writerOn(c, c.Others(lost))
	c.PowerOn(lost)
	awaitKubectl(c, "^$", "get", "node/"+lost, "-o", "jsonpath={.spec.taints}")
}

// Without the taint, Kubernetes detaches a dead node's volume only after six minutes.
func TestReleaseVolume(t *testing.T) {
	e2etest.Long(t)
	c := bed.Begin(t)
	c.Host(protocol.API).Run(installDriver, "/run/volume-plugins")
	c.RunOnAll(installDriver, "/var/lib/kubelet/volume-plugins")
	enableRelease(c)
	create(c, volume)
	create(c, strings.Replace(writer, "hostPath: {path: /var/log}", "persistentVolumeClaim: {claimName: data}", 1))
	lost := writerOn(c, c.Hosts)
	loseWriter(c, "power cut")
	want := "attach " + lost + "\ndetach " + lost + "\nattach " + writerOn(c, c.Others(lost))
	if got := c.Host(protocol.API).Run("uniq /tmp/attachments"); got != want {
		t.Errorf("the driver was asked to:\n%s\nwant:\n%s", got, want)
	}
}
