package apicache

import (
	"errors"
	"net"
	"net/http"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
)

// IsOutage reports whether a request failed because the API server is unreachable, starting or overloaded. Such an error says
// nothing about the requested object.
func IsOutage(err error) bool {
	_, unreachable := errors.AsType[net.Error](err) // includes an expired context
	return unreachable || apierrors.IsServiceUnavailable(err) || apierrors.IsTooManyRequests(err)
}

// SecretProblem describes a Secret that could not be read or used.
func SecretProblem(reason, secret string, err error) v1alpha1.AgentProblem {
	p := v1alpha1.AgentProblem{Reason: reason, Object: secret, Message: err.Error()}
	status, answered := errors.AsType[*apierrors.StatusError](err)
	if IsOutage(err) || answered && status.ErrStatus.Code >= http.StatusInternalServerError {
		p.Cause = problem.APIUnanswered
	}
	return p
}
