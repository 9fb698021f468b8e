package apiservers

import (
	"encoding/json"
	"net/http"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const refusalHeader = "Quorate-Refusal"

// RefusalError says why a standalone control plane does not start its API server without an operator's decision.
type RefusalError string

func (e RefusalError) Error() string { return string(e) }

// Refuse answers in place of an API server. kubectl prints the reason. Servers tries its other servers first.
func Refuse(reason string) http.Handler {
	status := metav1.Status{
		TypeMeta: metav1.TypeMeta{Kind: "Status", APIVersion: "v1"},
		Status:   metav1.StatusFailure, Reason: metav1.StatusReasonServiceUnavailable,
		Code: http.StatusServiceUnavailable, Message: reason,
	}
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set(refusalHeader, reason)
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusServiceUnavailable)
		_ = json.NewEncoder(w).Encode(status) // the client may have gone
	})
}

// refusalIn returns the error that a response of Refuse stands for, and closes that response. It ignores all others.
func refusalIn(response *http.Response) error {
	if response.Header.Get(refusalHeader) == "" {
		return nil
	}
	_ = response.Body.Close() // it repeats the header
	return RefusalError(response.Header.Get(refusalHeader))
}
