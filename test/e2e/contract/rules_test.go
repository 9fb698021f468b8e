package contract

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/observe"
)

// The names of the rules.
const (
	serving     = "serving"
	timeouts    = "timeouts"
	restart     = "restart"
	strays      = "strays"
	placement   = "placement"
	neverOnline = "neverOnline"
	anyOf       = "anyOf"
	retries     = "retries"
	output      = "output"
	failover    = "failover"
)

var rules = []rule{
	// Online means serving. Every type that runs a server takes the TCP, HTTP and command probes.
	{name: serving, phases: []phase{
		func(f *fixture) []check { return only(len(f.outages) > 0, "outages", checkOutages) },
		func(f *fixture) []check { return only(f.server, "probes", checkProbes) },
		func(f *fixture) []check { return only(f.warning.cause != "", "warning", checkWarning) },
	}},
	// The operator's timeout is honoured. No default caps it.
	{name: timeouts, waits: true, phases: []phase{
		eachOperation(checkLongTimeout),
		func(f *fixture) []check { return only(f.slowStart() != nil, "short", checkShortTimeout) },
	}},
	// An agent restart interrupts no start, stop, fsck or copy.
	{name: restart, phases: []phase{eachOperation(checkAgentRestart)}},
	// A stray copy is prevented or stopped, except in maintenance, and status reports it. An edit gives no right to
	// stop what the hosts run for themselves.
	{name: strays, unaudited: "the rule runs second copies on purpose", phases: []phase{
		func(f *fixture) []check { return only(f.stray.cause != "", "standby", checkStray) },
		func(f *fixture) []check { return only(f.editable, "edit", checkEdit) },
	}},
	// A node that has reported that it cannot run a resource is not chosen, and previews say why.
	{name: placement, phases: []phase{
		func(f *fixture) []check { return only(f.missing.cause != "", "missing", checkPlacement) },
	}},
	// A resource that has never been online fails in place, and does not move a group that serves.
	{name: neverOnline, phases: []phase{
		func(f *fixture) []check { return only(f.broken.cause != "", "added", checkNeverOnline) },
	}},
	// An anyOf alternative that does not apply on a node is no failure there.
	{name: anyOf, phases: []phase{
		func(f *fixture) []check {
			return only(f.missing.cause != "" && f.exempt[anyOf] == "", "sites", checkAlternative)
		},
	}},
	// A repaired service returns by itself within a minute. A retry period that the operator has set keeps its meaning.
	{name: retries, waits: true, phases: []phase{
		func(f *fixture) []check {
			return only(f.broken.cause != "" && len(f.outages) > 0, "default", checkRetry)
		},
		func(f *fixture) []check {
			return only(f.broken.symptom != "" && len(f.outages) > 0, "disabled", checkRetryDisabled)
		},
	}},
	// A failure shows the workload's last output, and kubectl quorate logs fetches it.
	{name: output, phases: []phase{
		func(f *fixture) []check { return only(f.broken.symptom != "", "failure", checkOutput) },
	}},
	// After a power cut, the other node serves with the same data. The host loses its fixtures, so this rule is the last.
	{name: failover, phases: []phase{
		func(*fixture) []check { return []check{{"powerCut", checkFailover}} },
	}},
}

var (
	longOperation = flag.Duration("contract.hold", v1alpha1.DefaultDeadlockTimeout+e2etest.Allowance,
		"length of a slow operation; the default exceeds every built-in timeout")
	// After this time, a back-off that doubles from one second without a cap waits for more than two minutes.
	longOutage = flag.Duration("contract.outage", 135*time.Second, "how long a service stays broken")
)

const (
	restartInPlace = "restart: {threshold: 1000, delay: 2s}"
	restartOnce    = "restart: {threshold: 1}"
	idleProgram    = "{type: GenericApplication, genericApplication: {command: [/bin/sleep, infinity]}}"
	backOffCap     = time.Minute
)

func checkOutages(c *cell) {
	c.createGroup()
	c.addSubject(restartInPlace)
	c.setGroup(v1alpha1.DesiredOnline)
	c.await("the first start", c.groupOnline(home))
	if err := c.answers(); err != nil {
		c.Errorf("the resource is Online but does not serve: %v", err)
	}
	for _, outage := range c.outages {
		c.await("before the outage", c.serving)
		c.on(home, outage)
		c.await("serving again after: "+outage, c.answers)
	}
}

func checkWarning(c *cell) {
	c.createGroup()
	c.addSubject(restartInPlace)
	c.setGroup(v1alpha1.DesiredOnline)
	c.await("the first start", c.groupOnline(home))
	c.inject(c.warning, home)
	c.await("status shows the warning", c.prints([]string{"status", "-o", "wide"}, c.name, c.warning.symptom))
}

// checkProbes points each kind of probe at a second server, so that nothing but the probe can notice when that server stops.
func checkProbes(c *cell) {
	running := fault{
		cause:  "systemd-run --quiet --collect --unit $NAME-probed /bin/busybox httpd -f -p $PROBED -h $STATE/www",
		repair: "systemctl stop $NAME-probed",
	}
	c.inject(running, home)
	c.startSubject(restartInPlace)
	for _, probe := range []string{
		`"tcp": {"port": $PROBED}, "http": null, "exec": null`,
		`"http": {"port": $PROBED}, "tcp": null`,
		`"exec": {"command": ["/bin/busybox", "wget", "-q", "-O", "/dev/null", "http://127.0.0.1:$PROBED/"]}, "http": null`,
	} {
		r := &v1alpha1.Resource{ObjectMeta: c.meta("")}
		c.Patch(r, c.expand(`{"spec": {"health": {"isAlive": {`+probe+`}}}}`))
		c.await("Online with the probe "+probe, func() error {
			s := c.status()
			return cmp.Or(unless(s.ObservedGeneration == r.Generation, s), c.serving())
		})
		repair := c.inject(fault{cause: running.repair, repair: running.cause}, home)
		c.await("no longer Online with the failing probe "+probe, c.notOnline)
		repair()
		c.await("Online again with the probe "+probe, c.serving)
	}
}

func eachOperation(run func(*cell, operation)) phase {
	return func(f *fixture) (checks []check) {
		for _, op := range f.operations {
			checks = append(checks, check{op.name, func(c *cell) { run(c, op) }})
		}
		return checks
	}
}

// holdOperation starts an operation and holds it. It returns the function that lets it go on.
func (c *cell) holdOperation(op operation, settings ...string) (release func()) {
	c.Helper()
	c.variables["OPERATION"] = op.name
	host := cmp.Or(op.host, home)
	hold := fault{cause: cmp.Or(op.hold, "hold"), repair: cmp.Or(op.release, "release")}
	c.on(host, "install -m 666 /dev/null $STATE/$NAME.$OPERATION.log")
	// A health check must not take a suspended process for a failure.
	settings = append(settings, "{looksAliveInterval: 1h, isAliveInterval: 1h}")
	switch {
	case op.afterStart:
		c.startSubject(settings...)
		release = c.inject(hold, host)
	case op.name == stop:
		c.startSubject(settings...)
		release = c.inject(hold, host)
		c.setGroup(v1alpha1.DesiredOffline)
		c.await("the stop begins", c.is(v1alpha1.ResourceOfflinePending))
	default:
		c.createGroup()
		release = c.inject(hold, host)
		c.addSubject(settings...)
		c.setGroup(v1alpha1.DesiredOnline)
		c.await("the start begins", c.is(cmp.Or(op.during, v1alpha1.ResourceOnlinePending)))
	}
	c.await("the operation is held", c.logged(op, "begin"))
	return release
}

// logged is a condition: the operation's log has exactly these words.
func (c *cell) logged(op operation, want string) func() error {
	return func() error {
		out, err := c.try(cmp.Or(op.host, home), "cat $STATE/$NAME.$OPERATION.log")
		got := strings.Join(strings.Fields(out), " ")
		return cmp.Or(err, unless(got == want, fmt.Sprintf("the operation has logged %q, not %q", got, want)))
	}
}

// stillWaits is a condition: the agent has neither given an operation up nor repeated it.
func (c *cell) stillWaits(op operation) func() error {
	state := cmp.Or(op.during, v1alpha1.ResourceOnlinePending)
	if op.name == stop {
		state = v1alpha1.ResourceOfflinePending
	}
	return func() error {
		s := c.status()
		return cmp.Or(c.is(state)(), unless(s.Restarts == 0, s))
	}
}

// finished checks that a released operation has run exactly once, and to its end.
func (c *cell) finished(op operation) {
	c.Helper()
	if op.name == stop {
		c.await("the stop ends", c.groupOffline)
	} else {
		c.await("the start ends", c.serving)
		c.await("the group has stayed", c.groupOnline(home))
	}
	c.await("the operation ends", c.logged(op, "begin end"))
	s := c.status()
	c.Must(unless(s.Restarts == 0, s))
}

func (op operation) patience() string {
	if op.ownTimeout {
		return ""
	}
	return "pendingTimeout: 30m"
}

func checkLongTimeout(c *cell, op operation) {
	release := c.holdOperation(op, op.patience())
	c.throughout(*longOperation, "the agent waits", c.stillWaits(op))
	release()
	c.finished(op)
}

func checkShortTimeout(c *cell) {
	c.holdOperation(*c.slowStart(), c.bed.shortTimeout(), "restart: {policy: Never}")
	c.await("the start is given up", c.is(v1alpha1.ResourceFailed))
	if message := c.status().Message; !strings.Contains(message, "pendingTimeout") {
		c.Errorf("the message does not name the field pendingTimeout: %s", message)
	}
}

func checkAgentRestart(c *cell, op operation) {
	release := c.holdOperation(op, op.patience())
	c.together(func() {
		for _, node := range nodes {
			c.bed.restartAgent(c, node)
		}
	})
	c.throughout(c.bed.settle, "the next agent waits", c.stillWaits(op))
	release()
	c.finished(op)
}

func checkStray(c *cell) {
	c.startSubject()
	if c.balanced { // it runs on every node otherwise
		c.setGroup(v1alpha1.DesiredOffline)
		c.await("the stop", c.groupOffline)
	}
	c.later(func(c *cell) { _, _ = c.try(standby, c.stray.repair) }) // it fails if no copy is left
	runs := func() error {
		_, err := c.try(standby, c.stray.symptom)
		return err
	}
	gone := func() error { return unless(runs() != nil, "a copy runs on "+standby) }
	// started reports whether the host has allowed the start.
	started := func() bool {
		_, err := c.try(standby, c.stray.cause)
		c.Logf("starting a copy by hand: %v", err)
		return err == nil
	}

	c.patchGroup(`{"maintenance": true}`)
	c.later(func(c *cell) { c.patchGroup(`{"maintenance": false}`) })
	time.Sleep(c.bed.settle)
	if allowed := started(); allowed == c.strayRefused {
		c.Fatalf("in maintenance, the start of a copy by hand is allowed: %t", allowed)
	}
	if !c.strayRefused {
		c.await("status reports the copy", c.prints([]string{"status"}, c.name, standby, "stray"))
		c.throughout(c.bed.settle, "the copy is left alone in maintenance", runs)
	}
	c.patchGroup(`{"maintenance": false}`)
	c.await("the copy is stopped after the maintenance", gone)

	started()
	c.await("the copy is prevented or stopped", gone)
	c.setGroup(v1alpha1.DesiredOnline)
	// A replica that was promoted by hand has diverged, and keeps its data until an operator decides.
	c.await("the owner serves", c.onlineAndAnswers)
	s := c.status()
	c.Must(unless(s.Restarts == 0, s))
	c.await("the group has stayed", c.groupOnline(home))
}

// checkEdit points an offline resource at a unit, address or service that Quorate has never run.
func checkEdit(c *cell) {
	c.startSubject()
	c.setGroup(v1alpha1.DesiredOffline)
	c.await("the stop", c.groupOffline)

	own := c.bed.newCell(c.Test, c.fixture) // only for its name, address and port
	own.inject(c.stray, nodes...)
	parameters, err := json.Marshal(decode[v1alpha1.ResourceSpec](own, c.spec).ResourceParameters)
	c.Must(err)
	c.Patch(&v1alpha1.Resource{ObjectMeta: c.meta("")}, `{"spec": `+string(parameters)+`}`)
	for _, node := range nodes {
		c.await("status reports the copy", c.prints([]string{"status", "-o", "wide"}, c.name, node, "left running"))
	}
	time.Sleep(c.bed.settle)
	own.onAll(nodes, c.stray.symptom)

	// The hosts can also start it again.
	own.onAll(nodes, c.stray.repair)
	time.Sleep(c.bed.settle)
	own.onAll(nodes, c.stray.cause)
	time.Sleep(c.bed.settle)
	own.onAll(nodes, c.stray.symptom)
}

func checkPlacement(c *cell) {
	c.startSubject()
	c.setGroup(v1alpha1.DesiredOffline)
	c.await("the stop", c.groupOffline)
	repair := c.inject(c.missing, standby)
	c.await("explain says why", c.prints([]string{"explain", "rg/" + c.name}, standby, c.missing.symptom))
	time.Sleep(c.bed.settle) // the fault may also change what home reports
	if !c.balanced {
		c.patchGroup(`{"preferredOwners": ["node-b", "node-a"]}`)
	}
	c.setGroup(v1alpha1.DesiredOnline)
	c.await("the start on the other node", c.groupOnline(home))
	c.throughout(c.bed.settle, "the node is avoided", func() error {
		g := c.Group(c.name)
		return cmp.Or(c.groupOnline(home)(), unless(len(g.Status.Failures) == 0 && len(g.Status.Members) <= 1, g.Status))
	})
	if c.balanced { // it cannot be moved
		repair()
		c.await("the repaired node joins", c.groupOnline(standby))
		return
	}
	preview := []string{"move", c.name, standby, "--dry-run"}
	if out, code := c.quorate(preview...); code == 0 || !strings.Contains(out, c.missing.symptom) {
		c.Errorf("the preview of a move does not refuse it because of %s: exit code %d\n%s", c.missing.symptom, code, out)
	}
	repair()
	c.await("the repaired node is eligible", func() error {
		out, code := c.quorate(preview...)
		return unless(code == 0, out)
	})
}

func checkNeverOnline(c *cell) {
	c.createGroup()
	c.add("-neighbour", idleProgram)
	c.setGroup(v1alpha1.DesiredOnline)
	c.await("the group serves", c.groupOnline(home))
	neighbour := func() string {
		s := c.Resource(c.name + "-neighbour").Status
		if i := slices.IndexFunc(s.Members, func(m v1alpha1.ResourceMember) bool { return m.Node == home }); i >= 0 {
			return fmt.Sprint(s.Members[i].State, " since ", s.Members[i].OnlineSince)
		}
		return fmt.Sprint(s.State, " on ", s.Node, " since ", s.OnlineSince)
	}
	c.await("the neighbour reports", func() error { return unless(strings.HasPrefix(neighbour(), "Online "), neighbour()) })
	before := neighbour()
	undisturbed := func() error {
		now := neighbour()
		return unless(now == before, fmt.Sprintf("the neighbour was %s, and is %s", before, now))
	}

	c.inject(c.broken, nodes...)
	c.addSubject(restartOnce, c.bed.shortTimeout())
	c.await("the new resource fails", func() error {
		c.Must(undisturbed())
		return c.is(v1alpha1.ResourceFailed)()
	})
	c.throughout(2*c.bed.settle, "the group stays", undisturbed)
}

// checkAlternative gives a group two alternatives. The resource under test applies only on home, and an address only on standby.
func checkAlternative(c *cell) {
	west := "{type: IPAddress, ipAddress: {network: west, address: 10.77.6.$OCTET/24}}"
	if c.balanced {
		west = "{type: NetworkLoadBalancer, networkLoadBalancer: {network: west, clusterIP: 10.77.6.$OCTET/24}}"
	}
	c.createGroup()
	c.inject(c.missing, standby)
	c.addSubject()
	c.add("-west", west)
	c.add("-user", idleProgram, "dependsOn: [{anyOf: [$NAME, $NAME-west]}]")
	c.setGroup(v1alpha1.DesiredOnline)
	for _, node := range nodes {
		if node != home && !c.balanced {
			c.Must(c.Cluster.Annotate(c.Ctx, c.name, v1alpha1.MoveToAnnotation, node))
		}
		c.await("the group is Online on "+node, c.groupOnline(node))
		c.throughout(c.bed.settle, "the group stays Online on "+node, func() error {
			g := c.Group(c.name)
			return cmp.Or(c.groupOnline(node)(), unless(len(g.Status.Failures) == 0, g.Status.Failures))
		})
		if node == home {
			c.await("the alternative that applies serves", c.answers)
		}
	}
}

// breakEverywhere starts the resource, and then makes it fail and unable to start on any node.
func (c *cell) breakEverywhere(settings ...string) (repair func()) {
	c.Helper()
	c.startSubject(append(settings, restartOnce)...)
	threshold := 1
	if c.replicated {
		threshold = 0 // a broken replica is not eligible, so a failover would stay unused until the repair
	}
	c.patchGroup(fmt.Sprintf(`{"failover": {"threshold": %d}, "failback": {"policy": "Never"}}`, threshold))
	repair = c.inject(c.broken, nodes...)
	_, _ = c.try(standby, c.outages[0]) // it fails where nothing runs
	// An unfit primary gives way to a standby that still reports itself fit, whatever the threshold.
	if c.kind == v1alpha1.TypePostgreSQL {
		c.await("the standby reports that it is broken", func() error {
			status := c.status()
			unfit := func(i v1alpha1.ResourceInstance) bool { return i.Node == standby && !i.Fit }
			return unless(slices.ContainsFunc(status.Instances, unfit), status)
		})
	}

	// The first fault may have caused the outage already.
	if _, err := c.try(home, c.outages[0]); err != nil {
		c.Logf("causing the outage: %v", err)
	}
	c.await("the resource fails", c.notOnline)
	return repair
}

func checkRetry(c *cell) {
	repair := c.breakEverywhere()
	c.throughout(*longOutage, "the resource is not Online while it is broken", c.notOnline)
	c.Log(observe.Describe(c.Group(c.name)))
	repair()
	c.within(backOffCap+2*c.bed.settle, "the repaired resource returns", c.onlineAndAnswers)
}

func checkRetryDisabled(c *cell) {
	repair := c.breakEverywhere("retryPeriodOnFailure: 0s")
	failedSince := time.Now()
	c.await("the restarts and failovers are used up", func() error {
		if c.is(v1alpha1.ResourceFailed)() != nil {
			failedSince = time.Now()
		}
		return unless(time.Since(failedSince) > 3*c.bed.settle, c.status())
	})
	repair()
	c.throughout(backOffCap+c.bed.settle, "the resource is not retried", c.notOnline)
}

func checkOutput(c *cell) {
	c.createGroup()
	c.inject(c.broken, nodes...)
	c.addSubject("restart: {policy: Never}")
	c.setGroup(v1alpha1.DesiredOnline)
	c.await("the start fails", c.is(v1alpha1.ResourceFailed))
	if message := c.status().Message; !strings.Contains(message, c.broken.symptom) {
		c.Errorf("the message lacks the output %q: %s", c.broken.symptom, message)
	}
	for _, kind := range []string{"res/", "rg/"} {
		c.within(c.bed.settle, "logs fetches the output", c.prints([]string{"logs", kind + c.name}, c.broken.symptom))
	}
}
