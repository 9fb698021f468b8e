package load

import (
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/quorate/quorate/internal/manual"
)

func listError(kind string, err error) error {
	if meta.IsNoMatchError(err) || apierrors.IsNotFound(err) {
		return fmt.Errorf("listing %s: %w; try again if the API server has just started; otherwise install "+
			"Quorate's CRDs, or see "+manual.URL+"how-to/recover.md if they were deleted", kind, err)
	}
	return fmt.Errorf("listing %s: %w", kind, err)
}
