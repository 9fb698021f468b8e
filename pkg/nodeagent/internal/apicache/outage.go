package apicache

import (
	"errors"
	"net"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

// IsOutage reports whether a request failed because the API server is unreachable, starting or overloaded. Such an error says
// nothing about the requested object.
func IsOutage(err error) bool {
	_, unreachable := errors.AsType[net.Error](err) // includes an expired context
	return unreachable || apierrors.IsServiceUnavailable(err) || apierrors.IsTooManyRequests(err)
}
