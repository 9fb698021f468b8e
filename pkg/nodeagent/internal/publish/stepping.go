package publish

import (
	"context"

	"github.com/quorate/quorate/pkg/kube"
)

// StepNode handles the item of the node queue. After an error the caller queues it again.
func (p *Publisher) StepNode(ctx context.Context) error { return p.writeNode(ctx) }

// StepResource handles an item of the resource queue. After an error the caller queues it again.
func (p *Publisher) StepResource(ctx context.Context, key kube.Key) error {
	return p.writeResource(ctx, key)
}
