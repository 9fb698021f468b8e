package adopt

import (
	"context"
	"fmt"
	"time"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/blueprint"
	"github.com/quorate/quorate/internal/tick"
)

const (
	scanInterval = 5 * time.Second
	// addressSuffix completes the key of the label with a container's bridged address.
	addressSuffix = ".address"
)

// watch adopts every running container that has the label, until ctx ends. common are the values for all of them.
func (a *adopter) watch(ctx context.Context, common blueprint.Values) {
	var reported map[ref]string
	for {
		reported = a.scan(ctx, common, reported)
		if tick.Sleep(ctx, scanInterval) != nil {
			return
		}
	}
}

// scan makes one round, and returns its failures. It writes only those that differ from the round before.
func (a *adopter) scan(ctx context.Context, common blueprint.Values, before map[ref]string) map[ref]string {
	failures := map[ref]string{}
	note := func(r ref, text string) {
		if failures[r] = text; text != before[r] {
			a.say("%s", text)
		}
	}
	found, err := a.host.labelled(ctx, a.label)
	if err != nil {
		note(ref{}, fmt.Sprintf("Failed to list the containers: %v", err))
	}
	for _, r := range found {
		if err := a.adopt(ctx, r, func(o *original) blueprint.Values { return a.valuesOf(o, common) }); err != nil {
			note(r, fmt.Sprintf("Failed to adopt %s: %v", r, err))
		}
	}
	return failures
}

// valuesOf lets labels choose only an existing group and an address. They can name no device, and so format none.
func (a *adopter) valuesOf(o *original, common blueprint.Values) blueprint.Values {
	values := blueprint.Values{"group": {o.Labels[a.label]}, blueprint.NamespaceField: common[blueprint.NamespaceField]}
	if address := o.Labels[a.label+addressSuffix]; address != "" {
		values[blueprint.BridgedAddressField] = []string{address}
	}
	return values
}
