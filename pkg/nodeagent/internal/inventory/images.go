package inventory

import (
	"cmp"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// maxImages is how many images status.agent has room for.
const maxImages = 256

// imageSet is the state of each image that this host needs, by the name that resources use.
type imageSet map[string]v1alpha1.AgentImage

// add takes what one resource says of its image. Of two that name the same one, whoever fetches it does so for both.
func (s imageSet) add(image *v1alpha1.AgentImage) {
	if image == nil {
		return
	}
	rank := []v1alpha1.ImageState{v1alpha1.ImageMissing, v1alpha1.ImageUnknown, v1alpha1.ImageFetching, v1alpha1.ImagePresent}
	if known, ok := s[image.Name]; !ok || slices.Index(rank, known.State) < slices.Index(rank, image.State) {
		i := *image
		i.Message = state.Truncate(i.Message, state.MaxProblemText)
		s[i.Name] = i
	}
}

// list is in order of the names. When there is no room for all, those that the host has are left out first: what is not told counts as there.
func (s imageSet) list() []v1alpha1.AgentImage {
	list := make([]v1alpha1.AgentImage, 0, len(s))
	for _, image := range s {
		list = append(list, image)
	}
	here := func(i v1alpha1.AgentImage) int {
		if i.State == v1alpha1.ImagePresent {
			return 1
		}
		return 0
	}
	byName := func(a, b v1alpha1.AgentImage) int { return cmp.Compare(a.Name, b.Name) }
	if len(list) > maxImages {
		slices.SortFunc(list, func(a, b v1alpha1.AgentImage) int { return cmp.Or(cmp.Compare(here(a), here(b)), byName(a, b)) })
		list = list[:maxImages]
	}
	slices.SortFunc(list, byName)
	return list
}

// dated says since when each image is as it is: since now, or since it was when it was the same before.
func dated(images, before []v1alpha1.AgentImage, now time.Time) {
	for i := range images {
		image := &images[i]
		image.Since = &metav1.Time{Time: now.Truncate(time.Second)}
		at := slices.IndexFunc(before, func(b v1alpha1.AgentImage) bool { return b.Name == image.Name })
		if at >= 0 && before[at].State == image.State && before[at].Since != nil {
			image.Since = before[at].Since
		}
	}
}

// needsImageHere says that the resource is none of a group that other nodes only may own, as far as images go: nobody fetches one to where
// it never runs. The same goes for what a virtual machine needs. owners are those of the group.
func needsImageHere(spec *v1alpha1.ResourceSpec, owners []string, self *state.Settings) bool {
	return spec.Container == nil && spec.VirtualMachine == nil || state.MayOwn(owners, self)
}
