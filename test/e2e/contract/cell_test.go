package contract

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/observe"
)

// Groups start on home.
const (
	home    = "node-a"
	standby = "node-b"
)

var nodes = []string{home, standby}

// cell is one check of one type. It has a group and a resource of its own, which are both called name.
type cell struct {
	*e2etest.Test
	*fixture
	bed  *bed
	name string
	// variables are expanded in specs, and set in scripts.
	variables map[string]string
	// together runs a step that affects all checks of the phase. It returns when one of them has run it.
	together func(step func())
	// keep leaves the group in place when the check ends.
	keep bool
}

func (b *bed) newCell(test *e2etest.Test, f *fixture) *cell {
	number := int(b.cells.Add(1))
	name := fmt.Sprintf("%s-%03d", strings.ToLower(f.String()), number)
	octet := strconv.Itoa(30 + number%200)
	c := &cell{Test: test, fixture: f, bed: b, name: name, variables: map[string]string{
		"NAME":    name,
		"OCTET":   octet,
		"ADDRESS": cmp.Or(f.subnet, "10.77.2.") + octet,
		"PORT":    strconv.Itoa(cmp.Or(f.port, 8000+number)),
		"PROBED":  strconv.Itoa(9000 + number),
		"MOUNT":   "/srv/quorate/" + name,
	}}
	if strings.Contains(f.spec+fmt.Sprint(f.support), "$DISK") {
		c.variables["DISK"] = fmt.Sprintf("/array/disk-%d.img", b.disks.Add(1))
	}
	c.onAll(nodes, f.prepare)
	return c
}

func (c *cell) expand(text string) string {
	return os.Expand(text, func(name string) string { return c.variables[name] })
}

// later runs a step when the check ends.
func (c *cell) later(step func(*cell)) {
	c.Defer(func(test *e2etest.Test) {
		late := *c
		late.Test = test
		step(&late)
	})
}

// try runs a script with the cell's variables and the functions of testdata/lib.sh.
func (c *cell) try(host, script string) (string, error) {
	var text strings.Builder
	for name, value := range c.variables {
		fmt.Fprintf(&text, "%s=%s\n", name, value)
	}
	text.WriteString(". /srv/contract/lib.sh\n")
	ctx, cancel := context.WithTimeout(c.Ctx, c.bed.Patience)
	defer cancel()
	limited := *c.Test
	limited.Ctx = ctx
	out, err := c.bed.exec(&limited, host, text.String()+script)
	if err != nil { // the error would repeat the whole preamble
		err = fmt.Errorf("%s: %s", strings.ReplaceAll(err.Error(), text.String(), ""), out)
	}
	return strings.TrimSpace(out), err
}

func (c *cell) on(host, script string) string {
	c.Helper()
	out, err := c.try(host, script)
	c.Must(err)
	return out
}

func (c *cell) onAll(hosts []string, script string) {
	c.Helper()
	for _, host := range hosts {
		if script != "" {
			c.on(host, script)
		}
	}
}

// within repeats try until it succeeds. It pauses longer than the harness, because dozens of cells wait at the same time.
func (c *cell) within(limit time.Duration, what string, try func() error) {
	c.Helper()
	for deadline := time.Now().Add(limit); ; time.Sleep(c.bed.pause) {
		err := try()
		if err == nil {
			return
		}
		if time.Now().After(deadline) || c.Ctx.Err() != nil {
			c.Fatalf("%s: not within %s: %v", what, limit, err)
		}
	}
}

func (c *cell) await(what string, try func() error) {
	c.Helper()
	c.within(c.bed.Patience, what, try)
}

// throughout repeats try for a time, and ends the check at its first error.
func (c *cell) throughout(length time.Duration, what string, try func() error) {
	c.Helper()
	for began := time.Now(); time.Since(began) < length; time.Sleep(2 * c.bed.pause) {
		if err := try(); err != nil {
			c.Fatalf("%s: not after %s: %v", what, time.Since(began).Round(time.Second), err)
		}
	}
}

// decode applies YAML documents to a spec, in order.
func decode[Spec v1alpha1.ResourceSpec | v1alpha1.ResourceGroupSpec](c *cell, documents ...string) (spec Spec) {
	c.Helper()
	for _, document := range documents {
		c.Must(yaml.UnmarshalStrict([]byte(c.expand(document)), &spec))
	}
	return spec
}

func (c *cell) meta(suffix string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: c.Cluster.Namespace, Name: c.name + suffix}
}

// createGroup creates the cell's group without starting it. The group and its resources are deleted when the check ends.
func (c *cell) createGroup() {
	c.Helper()
	// A busy machine can make home ineligible for a moment. The group then fails back.
	base := "{clusterName: demo, desiredState: Offline, preferredOwners: [node-a, node-b], failback: {policy: Immediate}}"
	if c.balanced {
		base = "{clusterName: demo, desiredState: Offline, mode: LoadBalanced}"
	}
	spec := decode[v1alpha1.ResourceGroupSpec](c, base)
	c.Must(c.Cluster.Create(c.Ctx, &v1alpha1.ResourceGroup{ObjectMeta: c.meta(""), Spec: spec}))
	c.later(func(c *cell) {
		manifests := "{apiVersion: quorate.io/v1alpha1, kind: ResourceGroup, metadata: {namespace: demo, name: " + c.name + "}}"
		if c.Failed() {
			c.Log(observe.Describe(c.Group(c.name)))
		}
		if c.keep {
			return
		}
		for _, r := range c.resources() {
			manifests += "\n---\n{apiVersion: quorate.io/v1alpha1, kind: Resource, metadata: {namespace: demo, name: " + r.Name + "}}"
		}
		c.Delete("---\n" + manifests)
	})
}

func (c *cell) resources() []v1alpha1.Resource {
	c.Helper()
	var list v1alpha1.ResourceList
	c.Must(c.Cluster.List(c.Ctx, &list, client.MatchingLabels{"cell": c.name}))
	return list.Items
}

// add creates a resource in the cell's group, and waits until the manager has accepted it.
func (c *cell) add(suffix string, documents ...string) {
	c.Helper()
	r := &v1alpha1.Resource{ObjectMeta: c.meta(suffix), Spec: decode[v1alpha1.ResourceSpec](c, documents...)}
	r.Labels = map[string]string{"cell": c.name}
	r.Spec.GroupName = c.name
	c.Must(c.Cluster.Create(c.Ctx, r))
	c.variables["RESOURCE_UID"] = string(r.UID)
	c.await(r.Name+" is accepted", func() error {
		conditions := c.Resource(r.Name).Status.Conditions
		return unless(meta.IsStatusConditionTrue(conditions, v1alpha1.ConditionAccepted), conditions)
	})
}

// addSubject creates the resource under test, after those that it depends on.
func (c *cell) addSubject(settings ...string) {
	c.Helper()
	for _, s := range c.support {
		c.add(s.suffix, s.spec)
	}
	c.add("", append([]string{"type: " + string(c.kind), c.bed.intervals, c.spec}, settings...)...)
}

func (c *cell) patchGroup(spec string) {
	c.Helper()
	c.Patch(&v1alpha1.ResourceGroup{ObjectMeta: c.meta("")}, `{"spec": `+spec+`}`)
}

func (c *cell) setGroup(state v1alpha1.DesiredState) {
	c.Helper()
	c.patchGroup(fmt.Sprintf(`{"desiredState": %q}`, state))
}

// startSubject brings the resource under test online on home.
func (c *cell) startSubject(settings ...string) {
	c.Helper()
	c.createGroup()
	c.addSubject(settings...)
	c.setGroup(v1alpha1.DesiredOnline)
	c.await("the first start", c.groupOnline(home))
	c.await("the first start", c.serving)
}

// unless returns an error that shows the state, unless ok is true.
func unless[State any](ok bool, state State) error {
	if ok {
		return nil
	}
	return fmt.Errorf("%+v", state)
}

// status is the status of the resource under test. In a load-balanced group, the restarts are those of all members.
func (c *cell) status() v1alpha1.ResourceStatus {
	c.Helper()
	status := c.Resource(c.name).Status
	status.Accepted, status.Conditions = nil, nil // they would only lengthen the messages
	for _, m := range status.Members {
		status.Restarts += m.Restarts
	}
	return status
}

// is returns a condition: the resource under test has the state, on at least one member if it has members.
func (c *cell) is(state v1alpha1.ResourceState) func() error {
	return func() error {
		s := c.status()
		onMember := slices.ContainsFunc(s.Members, func(m v1alpha1.ResourceMember) bool { return m.State == state })
		return unless(s.State == state || onMember, s)
	}
}

func (c *cell) notOnline() error {
	s := c.status()
	return unless(s.State != v1alpha1.ResourceOnline, s)
}

// groupOnline is a condition: the group is Online on the node, or has the node as an Online member.
func (c *cell) groupOnline(node string) func() error {
	return func() error {
		g := c.Group(c.name)
		there := g.Status.Owner == node || slices.ContainsFunc(g.Status.Members, func(m v1alpha1.GroupMember) bool {
			return m.Node == node && m.State == v1alpha1.GroupOnline
		})
		return unless(there && g.Status.State == v1alpha1.GroupOnline, observe.Describe(g))
	}
}

func (c *cell) groupOffline() error {
	g := c.Group(c.name)
	return unless(g.Status.State == v1alpha1.GroupOffline, observe.Describe(g))
}

// answers uses the resource once, as a client does.
func (c *cell) answers() error {
	_, err := c.try(c.user(cmp.Or(c.status().Node, home)), c.use)
	return err
}

func (c *cell) onlineAndAnswers() error { return cmp.Or(c.is(v1alpha1.ResourceOnline)(), c.answers()) }

// serving is a condition: the resource is Online with all its members and replicas, and it answers.
func (c *cell) serving() error {
	s := c.status()
	memberDown := slices.ContainsFunc(s.Members, func(m v1alpha1.ResourceMember) bool { return m.State != v1alpha1.ResourceOnline })
	replicaBehind := slices.ContainsFunc(s.Instances, func(i v1alpha1.ResourceInstance) bool { return !i.Fit || !i.InSync })
	replicaMissing := c.replicated && len(s.Instances) < len(nodes)
	if s.State != v1alpha1.ResourceOnline || memberDown || replicaBehind || replicaMissing {
		return unless(false, s)
	}
	return c.answers()
}

// quorate runs kubectl quorate in the namespace of the groups.
func (c *cell) quorate(args ...string) (output string, code int) {
	c.Helper()
	return c.TryQuorate(slices.Concat(args, []string{"-n", c.Cluster.Namespace})...)
}

// prints is a condition: one line of the command's output has all the words.
func (c *cell) prints(command []string, words ...string) func() error {
	return func() error {
		out, _ := c.quorate(command...)
		for line := range strings.Lines(out) {
			if !slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(strings.ToLower(line), strings.ToLower(word)) }) {
				return nil
			}
		}
		return fmt.Errorf("kubectl quorate %s prints no line with %q:\n%s", strings.Join(command, " "), words, out)
	}
}

// inject causes a fault, and returns the function that repairs it. It is repaired anyway when the check ends.
func (c *cell) inject(f fault, hosts ...string) (repair func()) {
	c.Helper()
	repaired := false
	c.later(func(c *cell) {
		if !repaired {
			c.onAll(hosts, f.repair)
		}
	})
	c.onAll(hosts, f.cause)
	return func() {
		c.Helper()
		repaired = true
		c.onAll(hosts, f.repair)
	}
}
