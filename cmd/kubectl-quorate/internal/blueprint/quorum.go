package blueprint

import (
	"cmp"
	"strconv"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/manual"
)

const (
	modeNodes    = string(v1alpha1.QuorumNodeMajority)
	modeDisk     = string(v1alpha1.QuorumNodeAndDiskMajority)
	modeShare    = string(v1alpha1.QuorumNodeAndFileShareMajority)
	modeLease    = string(v1alpha1.QuorumNodeAndLeaseMajority)
	modeArbiter  = string(v1alpha1.QuorumNodeAndArbiterMajority)
	modeDiskOnly = string(v1alpha1.QuorumDiskOnly)
)

const quorumKind = "quorum"

func quorumWizard() *Wizard {
	return &Wizard{
		Kind: quorumKind, Title: "Quorum", build: buildQuorum,
		Summary:  "The votes that count toward quorum, and the witness that breaks a tie.",
		Examples: []string{"--witness-path /mnt/witness", "--mode NodeMajority --dry-run"},
		Sections: []Section{{Title: "Votes", Fields: append(quorumFields(), Field{
			Name: "dynamic-votes", Label: "Dynamic votes", Type: OneOf, Hint: "Whether the votes follow the nodes that are up.",
			defaultText: "false when two nodes get their first witness and it is a disk, otherwise unchanged",
			Options:     []Choice{{"true", "Quorum survives as nodes leave one at a time"}, {"false", "Quorum needs a majority of all configured votes"}},
			fallback:    func(f *Form) string { return strconv.FormatBool(dynamicVotes(f.currentQuorum()) && !f.pairGetsDisk()) },
		})}},
	}
}

func dynamicVotes(spec *v1alpha1.QuorumConfigSpec) bool {
	return spec.DynamicVotes == nil || *spec.DynamicVotes
}

// pairGetsDisk reports whether two nodes without a witness get a disk. With static votes, either can then start alone.
func (f *Form) pairGetsDisk() bool {
	return !f.Standalone && len(f.objects.Nodes) == 2 && f.currentQuorum().Witness == nil && f.Typed("witness-disk")
}

// currentQuorum returns the settings that the form starts from.
func (f *Form) currentQuorum() *v1alpha1.QuorumConfigSpec {
	if f.Standalone || f.objects.Quorum == nil {
		return &v1alpha1.QuorumConfigSpec{}
	}
	return &f.objects.Quorum.Spec
}

// currentWitness returns the current witness, with an empty value for each of the other kinds.
func (f *Form) currentWitness() v1alpha1.Witness {
	w := cmp.Or(f.currentQuorum().Witness, &v1alpha1.Witness{})
	return v1alpha1.Witness{
		Disk: cmp.Or(w.Disk, &v1alpha1.DiskWitness{}), FileShare: cmp.Or(w.FileShare, &v1alpha1.FileShareWitness{}), Lease: cmp.Or(w.Lease, &v1alpha1.LeaseWitness{}),
	}
}

func witnessDevice(q *v1alpha1.QuorumConfig) string {
	if q == nil || q.Spec.Witness == nil || q.Spec.Witness.Disk == nil {
		return ""
	}
	return q.Spec.Witness.Disk.Device
}

// defaultMode is the mode of the witness that the user has named, or else the current one.
func defaultMode(f *Form) string {
	current := string(f.currentQuorum().Mode)
	switch {
	case f.Typed("witness-disk") && current != modeDiskOnly:
		return modeDisk
	case f.Typed("witness-path"):
		return modeShare
	case f.Typed("lease-secret"):
		return modeLease
	}
	return cmp.Or(current, modeNodes)
}

func quorumFields() []Field {
	lease := is("mode", "in mode "+modeLease, modeLease)
	return []Field{{
		Name: "mode", Label: "Mode", Type: OneOf, fallback: defaultMode, paths: []string{"spec.mode"},
		defaultText: "that of the given witness, otherwise the current mode or NodeMajority",
		Hint:        "Which votes count. An even number of nodes needs a witness to survive the loss of half of them.",
		Options: []Choice{
			{modeNodes, "Nodes only"}, {modeDisk, "Nodes and a shared disk"}, {modeShare, "Nodes and a directory on an outside file server"},
			{modeLease, "Nodes and a Lease in another Kubernetes cluster"}, {modeDiskOnly, "A shared disk only; the cluster stops if that disk fails"},
			{modeArbiter, "Nodes and the current arbiter"},
		},
	}, {
		Name: "witness-disk", Label: "Witness disk", Example: "/dev/disk/by-id/wwn-0x6001405...", required: always,
		Hint:     "A blank shared disk of at least 64 MiB that no group uses. The cluster writes its votes to it.",
		When:     is("mode", "in the modes "+modeDisk+" and "+modeDiskOnly, modeDisk, modeDiskOnly),
		fallback: func(f *Form) string { return f.currentWitness().Disk.Device },
		discover: func(f *Form) []Choice { return f.diskChoices() },
		paths:    []string{"spec.witness.disk", "spec.physicalDisk.device", "spec.loopbackDisk.file"},
	}, {
		Name: "witness-path", Label: "Witness directory", Example: "/mnt/witness", required: always,
		Hint:     "A directory that every host mounts from a server outside the cluster.",
		When:     is("mode", "in mode "+modeShare, modeShare),
		fallback: func(f *Form) string { return f.currentWitness().FileShare.Path },
		paths:    []string{"spec.witness.fileShare", "spec.physicalDisk.mountPath", "spec.loopbackDisk.mountPath"},
	}, {
		Name: "lease-secret", Label: "Kubeconfig Secret", Example: "witness-kubeconfig", When: lease, required: always,
		Hint:     "The Secret with a kubeconfig for the Kubernetes cluster that holds the Lease.",
		fallback: func(f *Form) string { return f.currentWitness().Lease.KubeconfigSecretRef.Name },
		paths:    []string{"spec.witness.lease.kubeconfigSecretRef"},
	}, {
		Name: "lease-namespace", Label: "Lease namespace", When: lease, paths: []string{"spec.witness.lease.namespace"},
		Hint:     "The namespace of the Lease in the other cluster. It must exist.",
		fallback: func(f *Form) string { return cmp.Or(f.currentWitness().Lease.Namespace, "quorate-witness") },
	}, {
		Name: "lease-name", Label: "Lease name", When: lease, paths: []string{"spec.witness.lease"},
		Hint: "The name of the Lease. Each cluster needs its own.",
		fallback: func(f *Form) string {
			if f.Standalone {
				return f.name()
			}
			return cmp.Or(f.currentWitness().Lease.Name, f.objects.Name)
		},
	}}
}

func buildQuorum(d *draft) {
	spec, current := d.quorumSpec(d.objects.Name), d.currentQuorum()
	spec.Description = current.Description
	// A change back to the default is explicit, because `kubectl apply` may keep a field that the manifest omits.
	if dynamic := d.on("dynamic-votes"); !dynamic || !dynamicVotes(current) {
		spec.DynamicVotes = &dynamic
	}
	d.add("QuorumConfig", &v1alpha1.QuorumConfig{ObjectMeta: metav1.ObjectMeta{Name: d.objects.Name}, Spec: spec})
	voters := 0
	for _, n := range d.objects.Nodes {
		if n.Spec.Votes == nil || *n.Spec.Votes > 0 {
			voters++
		}
	}
	d.checkVoters(voters)
}

func (d *draft) checkVoters(voters int) {
	if voters == 2 && d.get("mode") == modeNodes {
		d.warn("mode", "two nodes without a witness can lose quorum when one of them fails: add a witness or a third node")
	}
}

func (d *draft) quorumSpec(cluster string) v1alpha1.QuorumConfigSpec {
	spec := v1alpha1.QuorumConfigSpec{ClusterName: cluster, Mode: v1alpha1.QuorumMode(d.get("mode"))}
	switch d.get("mode") {
	case modeDisk, modeDiskOnly:
		device := d.get("witness-disk")
		if disk := d.unusedDisk(device); disk != nil && !disk.Free && device != d.currentWitness().Disk.Device {
			d.fail("witness-disk", "%s has %s: a witness needs a blank disk with persistent reservations", device, cmp.Or(disk.Holds, "no persistent reservations"))
		}
		spec.Witness = &v1alpha1.Witness{Disk: &v1alpha1.DiskWitness{Device: device}}
	case modeShare:
		spec.Witness = &v1alpha1.Witness{FileShare: &v1alpha1.FileShareWitness{Path: d.get("witness-path")}}
	case modeArbiter:
		if d.currentQuorum().Mode != spec.Mode {
			d.fail("mode", "the cluster has no arbiter yet: run `quorate-arbiter add %s` on another machine, and then the command that it prints", cluster)
		}
		spec.Witness = d.currentQuorum().Witness.DeepCopy()
	case modeLease:
		current := d.currentWitness().Lease.KubeconfigSecretRef
		ref := v1alpha1.SecretReference{Namespace: cmp.Or(current.Namespace, v1alpha1.SystemNamespace), Name: d.secretName("lease-secret", d.get("lease-secret"))}
		if ref != current {
			d.needSecret("Create the Secret with the other cluster's kubeconfig ("+manual.URL+"how-to/witness.md), and let the agents read it.",
				ref.Namespace, ref.Name, "--from-file=kubeconfig", "get")
		}
		spec.Witness = &v1alpha1.Witness{Lease: &v1alpha1.LeaseWitness{KubeconfigSecretRef: ref, Namespace: d.get("lease-namespace"), Name: d.get("lease-name")}}
	}
	return spec
}
