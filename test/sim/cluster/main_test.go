package cluster

import (
	"os"
	"reflect"
	"runtime/debug"
	"testing"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/conversion"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/quorate/quorate/api/v1alpha1"
)

// TestMain removes two costs that do not affect a run: frequent garbage collection of a small heap, and the slow semantic comparison of
// statuses that are identical.
func TestMain(m *testing.M) {
	ctrllog.SetLogger(logr.Discard())
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(800)
		debug.SetMemoryLimit(1 << 30)
	}
	semantic := equality.Semantic.Copy()
	if err := equality.Semantic.AddFuncs(
		identicalOr[v1alpha1.AgentStatus](semantic), identicalOr[v1alpha1.NodeStatus](semantic), identicalOr[v1alpha1.ClusterStatus](semantic),
		identicalOr[v1alpha1.ResourceGroupStatus](semantic), identicalOr[v1alpha1.QuorumConfigStatus](semantic),
	); err != nil {
		panic(err)
	}
	m.Run()
}

// identicalOr returns a comparison that always agrees with semantic.
func identicalOr[T any](semantic conversion.Equalities) func(a, b T) bool {
	return func(a, b T) bool {
		return identical(reflect.ValueOf(&a), reflect.ValueOf(&b)) || semantic.DeepEqual(&a, &b)
	}
}

// identical is true only for equal values. It may be false for equal maps and interfaces.
func identical(a, b reflect.Value) bool {
	switch a.Kind() { //nolint:exhaustive // the other kinds are comparable
	case reflect.Pointer:
		return a.UnsafePointer() == b.UnsafePointer() || !a.IsNil() && !b.IsNil() && identical(a.Elem(), b.Elem())
	case reflect.Struct:
		return all(a.NumField(), func(i int) bool { return identical(a.Field(i), b.Field(i)) })
	case reflect.Slice:
		return a.Len() == b.Len() && all(a.Len(), func(i int) bool { return identical(a.Index(i), b.Index(i)) })
	case reflect.Map, reflect.Interface:
		return a.IsNil() && b.IsNil()
	}
	return a.Equal(b)
}

func all(n int, holds func(int) bool) bool {
	for i := range n {
		if !holds(i) {
			return false
		}
	}
	return true
}
