package ui

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/test/internal/fileserver"
)

// TestConsoleShareFailover creates a file share by wizard, and watches it survive the loss of its host.
func TestConsoleShareFailover(t *testing.T) {
	c := bed.Begin(t)
	u := openOverview(c)
	c.Must(fileserver.Lab{Lab: c.Lab, Cluster: c.Cluster}.CreateSecret(c.Ctx, "sales-users", map[string]string{"seller": "secret"}))
	createShare(u)
	smb := fileserver.SMB{Lab: c.Lab, Address: "10.77.2.181", Share: "sales", User: "seller", Password: "secret"}
	const content = "written before the power cut"
	c.Must(smb.Put(c.Ctx, "report.txt", []byte(content)))

	lost := c.Group("sales").Status.Owner
	u.opens("/")
	u.sees("#node-"+lost, "Up", "sales")
	var heir string
	u.withoutReload(func() {
		c.PowerCut(lost)
		u.sees("#node-"+lost, "Down")
		u.sees("#recent", "Failover", "sales", lost+" → ")
		c.AwaitOnline("sales", "")
		heir = c.Group("sales").Status.Owner
		u.sees("#node-"+heir+` .ok[href="/groups/demo/sales"]`, "sales")
		u.sees("#problems", lost)
	})
	c.Await("the client reads its file again", func(ctx context.Context) (bool, string, error) {
		read, err := smb.Get(ctx, "report.txt")
		if err == nil && string(read) != content {
			t.Fatalf("the file holds %q after the failover", read)
		}
		return err == nil, fmt.Sprint(err), nil
	})
	u.inspects("overview-after-failover")
	if file := os.Getenv("QUORATE_PICTURE"); file != "" { // make screenshot
		c.Must(u.SaveSVG(c.Ctx, file))
		saveSimulationPictures(signIn(c, "-f", samples+"demo"), filepath.Join(filepath.Dir(file), "images"))
	}

	u.clicks(`#recent a[href^="/failovers/demo/sales/"]`)
	u.sees("main .heading", "Failover of sales", lost+" → "+heir)
	u.sees("#phases", "Detect", "Decide", "Fence", "Online", "in total")
	u.sees("#proofs", "ReservationPreempted for sales-disk", "AddressLeaseExpired for sales-ip")
	u.sees(".timeline", "last heartbeat from "+lost, "all resources are online on "+heir)
	u.inspects("failover")
	u.opens("/shares")
	u.sees("main", "sales", "10.77.2.181", heir)
}

// saveSimulationPictures saves the pictures of docs/how-to/console.md in dir.
func saveSimulationPictures(u user, dir string) {
	u.c.Helper()
	u.opens("/groups/demo/shop")
	u.c.Must(u.SaveSVG(u.c.Ctx, filepath.Join(dir, "console-group.svg")))
	u.opens("/actions/drain/nodes/node-a")
	u.c.Must(u.SaveSVG(u.c.Ctx, filepath.Join(dir, "console-preview.svg")))
}

func createShare(u user) {
	u.c.Helper()
	u.clicks(`nav a[href="/create"]`)
	u.clicks("#create-file-share")
	u.withoutReload(func() {
		u.types("name", "sales")
		u.types("namespace", "demo")
		u.types("address", "10.77.2.1811")
		u.sees("#field-address-error", "10.77.2.1811")
		if !eval[bool](u, `document.activeElement.matches("[name=address][aria-invalid=true]") && document.activeElement.value === "10.77.2.1811"`) {
			u.c.Error("the field with the error has lost the focus or the typed text")
		}
		u.inspects("wizard-with-error")
		u.types("address", "10.77.2.181")
		// The fields below move up when the error disappears, and a click at that moment would miss.
		u.c.Must(u.Await(`!document.querySelector("[name=address][aria-invalid=true]")`))
		u.types("disk", "/array/disk-3.img")
		u.types("format-size", "64Mi")
		u.sees("#manifests", "address: 10.77.2.181/24", "size: 64Mi", "type: FileShare")
		u.sees("#verdict", "Valid")
	})
	u.follows("Review")
	u.sees("#review-form", "Online demo/sales on node-", "smbclient //10.77.2.181/sales")
	u.inspects("wizard-review")
	u.follows("Apply")
	u.sees("#outcome", succeeded)
}

// TestConsoleAPIOutage checks that an open page reports the loss of the API server, and follows the cluster again afterwards.
func TestConsoleAPIOutage(t *testing.T) {
	c := bed.Begin(t)
	u := openOverview(c)
	u.withoutReload(func() {
		c.Must(c.StopAPI(c.Ctx))
		u.sees("#banner .bad", "API server")
		u.sees("#cluster", "Unknown")
		if !eval[bool](u, `document.querySelector("#banner .bad").getBoundingClientRect().bottom < innerHeight / 3`) {
			t.Error("the warning is not at the top of the window")
		}
		u.inspects("overview-without-api")
		c.Must(c.StartAPI(c.Ctx))
		u.sees("#cluster", "demo Healthy")
		c.Must(u.Await(`!document.querySelector("#banner .bad")`))
		c.Move("news", "node-c")
		u.sees("#node-node-c", "news")
	})
}
