package server

import (
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestSurplusEvents(t *testing.T) {
	now := time.Now()
	var events []corev1.Event
	for name, days := range map[string]int{"noisy1": 1, "noisy2": 2, "noisy3": 3, "quiet1": 29, "other1": 31} {
		e := corev1.Event{InvolvedObject: corev1.ObjectReference{Name: name[:5]}}
		e.Name, e.CreationTimestamp = name, metav1.NewTime(now.AddDate(0, 0, -days))
		events = append(events, e)
	}
	var names []string
	for _, e := range surplusEvents(events, 3, now) {
		names = append(names, e.Name)
	}
	if want := []string{"other1", "noisy3"}; !slices.Equal(names, want) {
		t.Errorf("deletes %v, want %v", names, want)
	}
}
