package podrelease

import (
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/podphase"
)

// taintPrefix marks Quorate's own taint. The id of the boot that has ended follows it.
const taintPrefix = "quorate-"

// facts are about one lost host.
type facts struct {
	node *v1alpha1.Node
	host *corev1.Node
	// silent says that this manager has watched the kubelet's Lease for the whole delay, and seen no renewal.
	silent bool
}

// phase returns how far the release may go now.
func (f *facts) phase() podphase.Phase {
	agent, proof := f.node.Status.Agent, f.node.Status.Fencing
	// A proof ends the boots up to that of the agent's last report. The kubelet may run in a later one.
	sameBoot := agent != nil && agent.BootID != "" && agent.BootID == f.host.Status.NodeInfo.BootID
	if !f.silent || !sameBoot {
		return podphase.Watching
	}
	if proof == nil || proof.Generation < max(agent.Generation, f.node.Status.Generation) {
		return podphase.Fencing
	}
	// A host that has only fenced itself has stopped its groups, but not its pods.
	if proof.Proof != v1alpha1.ProofPowerFenced && proof.Proof != v1alpha1.ProofManualConfirmation {
		return podphase.Fencing
	}
	return podphase.Deleting
}

// leaseWatch is what this manager has seen of a kubelet's Lease. It compares no clocks of different hosts.
type leaseWatch struct {
	version     string
	since, last time.Time
}

// silence returns for how long the Lease is known to be unchanged. After a gap, such as an API outage, the kubelet may
// not have had its chance, so the time starts again.
func (w *leaseWatch) silence(version string, now time.Time) time.Duration {
	const longestGap = 4 * time.Second
	if version != w.version || now.Sub(w.last) > longestGap {
		w.version = version
		w.since = now
	}
	w.last = now
	return now.Sub(w.since)
}

// stays reports whether a pod belongs to its host, or has asked to stay there.
func stays(pod *corev1.Pod) bool {
	owner := metav1.GetControllerOf(pod)
	_, static := pod.Annotations[corev1.MirrorPodAnnotationKey]
	tolerates := slices.ContainsFunc(pod.Spec.Tolerations, func(t corev1.Toleration) bool {
		anyValue := t.Operator == corev1.TolerationOpExists
		return (t.Key == corev1.TaintNodeOutOfService || t.Key == "" && anyValue) &&
			(t.Effect == "" || t.Effect == corev1.TaintEffectNoExecute)
	})
	return static || tolerates || owner != nil && owner.Kind == "DaemonSet"
}

func outOfService(t corev1.Taint) bool {
	return t.Key == corev1.TaintNodeOutOfService && t.Effect == corev1.TaintEffectNoExecute
}

func ownTaint(t corev1.Taint) bool {
	return t.Key == corev1.TaintNodeOutOfService && strings.HasPrefix(t.Value, taintPrefix)
}

// recovered reports whether the host has booted since it was tainted, and has none of its former attachments.
func recovered(host *corev1.Node) bool {
	sameBoot := func(t corev1.Taint) bool { return t.Value == taintPrefix+host.Status.NodeInfo.BootID }
	leftOver := func(v corev1.AttachedVolume) bool { return !slices.Contains(host.Status.VolumesInUse, v.Name) }
	return !slices.ContainsFunc(host.Spec.Taints, sameBoot) && !slices.ContainsFunc(host.Status.VolumesAttached, leftOver)
}
