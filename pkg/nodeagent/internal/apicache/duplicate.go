package apicache

import (
	"context"
	"errors"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
)

// duplicateManager owns status.duplicateAgent. With the agents' usual field manager, an apply would remove status.agent.
const duplicateManager = "quorate-agent-duplicate"

var errWithheld = errors.New("not sent: this host has none of its Node's addresses, and another agent may be running as that node")

// Identity tells a Connection whether this agent is the one that its Node belongs to.
type Identity interface {
	// InDoubt reports whether another agent may be the real one. The Connection then sends no writes.
	InDoubt() bool
	// IsDuplicate reports whether that is certain. Reader then returns nil, so that the agent acts on no request for the node.
	IsDuplicate() bool
}

// duplicateReport is the context key of the one write that a duplicate may send.
type duplicateReport struct{}

func (c *Connection) withholds(ctx context.Context) bool {
	return c.cfg.Identity != nil && ctx.Value(duplicateReport{}) == nil && c.cfg.Identity.InDoubt()
}

// ReportDuplicate writes status.duplicateAgent of the agent's Node.
func (c *Connection) ReportDuplicate(ctx context.Context, report *v1alpha1.DuplicateAgent) error {
	_, err := c.client.Apply(context.WithValue(ctx, duplicateReport{}, true), kube.Applied{
		Kind: "Node", Key: kube.Key{Name: c.cfg.NodeName}, Manager: duplicateManager, Subresource: "status",
		Fields: map[string]any{"status": map[string]any{"duplicateAgent": report}},
	})
	return err
}

// Reader returns a reader of the cache, also while the API server is unreachable. It is nil until all objects have been
// listed once, and on a duplicate agent.
func (c *Connection) Reader() *Reader {
	if c.cfg.Identity != nil && c.cfg.Identity.IsDuplicate() {
		return nil
	}
	return c.UncheckedReader()
}
