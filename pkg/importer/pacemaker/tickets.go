package pacemaker

import (
	"cmp"

	"github.com/quorate/quorate/api/v1alpha1"
)

// tickets turns each ticket into an empty ResourceGroup that the ticket's resources depend on. Setting that group Online grants the
// ticket, and setting it Offline stops the dependent groups first.
func (im *importer) tickets() {
	for _, e := range im.c.constraintsOf("rsc_ticket") {
		var ends []end
		for _, set := range e.all("resource_set") {
			ends = append(ends, im.members(e, set, set.takeRole("role"))...)
		}
		if rsc := e.take("rsc"); rsc != "" {
			ends = append(ends, im.expand(e, rsc, e.takeRole("rsc-role"))...)
		}
		im.cite(e)
		for _, dependent := range ends {
			if im.standing(e, true, dependent) {
				im.requireTicket(e, dependent)
			}
		}
	}
}

func (im *importer) requireTicket(e *element, dependent end) {
	if !dependent.onOneNode() && !dependent.everywhere() {
		im.lose(e, []end{dependent}, "", "the unpromoted instances of %s cannot wait for a ticket: dependsOn delays only the promotion", dependent.id)
		return
	}
	if !im.dependOnGroup(dependent.unit(), im.ticketGroup(e), e, dependent) {
		return
	}
	if u := dependent.unit(); len(u.resources) > 1 || dependent.member != nil && dependent.member != u.resources[0].primitives[0] {
		im.report.add(Changed, e, "", "all of group %s waits for the ticket, not only %s", u.name, dependent.id)
	}
	// Pacemaker demotes a resource without roles by stopping it.
	policy, promoted := cmp.Or(e.get("loss-policy"), actionStop), dependent.role == rolePromoted
	if policy != actionDemote && (policy != actionStop || promoted) {
		im.alter(e, "", "loss-policy=%s: when the ticket's group goes Offline, Quorate %s %s", plain(policy),
			map[bool]string{true: "demotes", false: "stops"}[promoted], dependent.id)
	}
}

// ticketGroup returns the name of a ticket's group, and makes the group on first use.
func (im *importer) ticketGroup(e *element) string {
	ticket := e.get("ticket")
	if name, ok := im.ticketGroups[ticket]; ok {
		return name
	}
	g := im.newGroup(im.groupNames.taken.Take("ticket-"+ticket), "ticket "+ticket)
	g.Spec.DesiredState = v1alpha1.DesiredOffline
	im.ticketGroups[ticket], im.result.Groups = g.Name, append(im.result.Groups, g)
	im.report.add(Todo, e, "set desiredState of group "+g.Name+" to Online at one site only; booth cannot grant or revoke it",
		"ticket %s became the empty group %s, which is Offline: the groups that need the ticket wait for it", plain(ticket), g.Name)
	return g.Name
}
