package overview

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/manifest"
	"github.com/quorate/quorate/pkg/snapshot"
)

func nodeSeeing(name string, disks ...v1alpha1.AgentUnusedDisk) *v1alpha1.Node {
	return &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}, Status: v1alpha1.NodeStatus{Agent: &v1alpha1.AgentStatus{UnusedDisks: disks}}}
}

func unused(id, holds string, reservations bool) v1alpha1.AgentUnusedDisk {
	return v1alpha1.AgentUnusedDisk{
		Device: "/dev/disk/by-id/wwn-0x" + id, Identity: id, Size: resource.NewQuantity(1<<40, resource.BinarySI), Reservations: reservations, Holds: holds,
	}
}

// TestUnusedDisks: only what several nodes see is offered, and only what is blank for all of them is free; each refusal says what to do.
func TestUnusedDisks(t *testing.T) {
	taken := nodeSeeing("node-c")
	taken.Status.Agent.Disks = []v1alpha1.AgentDisk{{Device: "/dev/vg", Identity: "00+ee"}}
	o := &snapshot.Objects{Nodes: []*v1alpha1.Node{
		nodeSeeing("node-a", unused("aa", "", true), unused("bb", "", true), unused("cc", "", false), unused("dd", "", true), unused("ee", "", true), unused("ff", "xfs", true)),
		nodeSeeing("node-b", unused("aa", "", true), unused("bb", "reservation keys: 2", true), unused("cc", "", false), unused("ee", "", true), unused("ff", "xfs", true)),
		taken,
	}}
	disks := Disks(o)
	var table strings.Builder
	if err := WriteDisks(&table, disks, Style{}); err != nil {
		t.Fatal(err)
	}
	if len(disks) != 5 || strings.Contains(table.String(), "0xdd") || strings.Contains(table.String(), "0xee") {
		t.Errorf("known are\n%s", &table)
	}
	for id, want := range map[string]string{
		"aa": "mkfs.ext4 /dev/disk/by-id/wwn-0xaa", "bb": "it has reservation keys: 2", "cc": "no persistent reservations", "dd": "disk dd not found", "ff": "fsType: xfs",
	} {
		text, err := DiskManifest(disks, id, "demo", "shop")
		if err != nil {
			text = err.Error()
		}
		if !strings.Contains(text, want) {
			t.Errorf("manifest for %s: %q, want %q", id, text, want)
		}
		if err != nil {
			continue
		}
		if _, problems := manifest.Read([]manifest.Source{{Name: "printed", Content: []byte(text)}}, manifest.Options{}); len(problems) != 0 {
			t.Errorf("the manifest for %s is no good: %+v\n%s", id, problems, text)
		}
	}
}

func TestSharedDiskIsListedOnceWithItsWriters(t *testing.T) {
	seen := unused("aa", "", true)
	disk := &v1alpha1.Resource{}
	disk.Spec.PhysicalDisk = &v1alpha1.PhysicalDisk{Device: seen.Device, SharedWriters: true}
	disk.Status.Members = []v1alpha1.ResourceMember{
		{Node: "up", State: v1alpha1.ResourceOnline}, {Node: "down", State: v1alpha1.ResourceOnline}, {Node: "failed", State: v1alpha1.ResourceFailed},
	}
	o := &snapshot.Objects{
		Resources: []*v1alpha1.Resource{disk},
		Nodes:     []*v1alpha1.Node{nodeSeeing("down", seen), nodeSeeing("failed", seen), nodeSeeing("up", seen)},
	}
	o.Nodes[0].Status.State = v1alpha1.NodeDown
	if disks := Disks(o); len(disks) != 1 || strings.Join(disks[0].Writers, ",") != "up" {
		t.Errorf("got %+v", disks)
	}
}
