package apicache

import "github.com/quorate/quorate/pkg/kube"

// AsCached returns an object as a Connection's cache holds it. A simulation fills its own cache with it.
func AsCached(o kube.Object) kube.Object { return withAcceptedSpec(o) }
