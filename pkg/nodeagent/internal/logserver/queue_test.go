package logserver

import (
	"fmt"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
)

func TestNamespacesTakeTurns(t *testing.T) {
	q, now := newQueue(), time.Now()
	for i := range 100 {
		q.put(&v1alpha1.LogRequest{ObjectMeta: metav1.ObjectMeta{Namespace: "flood", Name: fmt.Sprint(i)}}, now)
	}
	q.put(&v1alpha1.LogRequest{ObjectMeta: metav1.ObjectMeta{Namespace: "quiet", Name: "one"}}, now.Add(time.Second))
	for i, want := range []string{"flood", "quiet", "flood", "flood"} {
		got := q.next(now.Add(time.Duration(1+i) * time.Second)).request
		if got.Namespace != want {
			t.Fatalf("turn %d goes to %s, want %s", i, got.Namespace, want)
		}
		q.remove(got)
	}
}
