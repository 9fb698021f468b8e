package position

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestOrder(t *testing.T) {
	cluster := func(created int64, accepted string) metav1.Object {
		return &metav1.ObjectMeta{CreationTimestamp: metav1.Unix(created, 0), Annotations: map[string]string{Annotation: accepted}}
	}
	ascending := []Position{
		Of(&metav1.ObjectMeta{}, "5000"), // no Cluster
		Of(cluster(100, "garbage"), "9"),
		Of(cluster(100, ""), "7", "800", ""),
		Of(cluster(200, ""), "5"),    // rebuilt
		Of(cluster(100, "300"), "4"), // the data from before the rebuild, accepted
	}
	for i, a := range ascending {
		for j, b := range ascending {
			if a.Before(b) != (i < j) {
				t.Errorf("%v before %v: %t", a, b, a.Before(b))
			}
		}
	}
}
