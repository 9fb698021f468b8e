package checkpoint

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint/archive"
)

// lastSave returns the content of this node's replica.
func (w *worker) lastSave() (*archive.Archive, error) {
	data, err := w.file.Data()
	if err != nil {
		return nil, err
	}
	return archive.Decode(data)
}

// checkNothingLost refuses a save in which a path has lost all of its content, as after a rename or an unmount. That save would
// erase the content from every node. If an operator accepts the loss, the last save is kept as a backup.
func (w *worker) checkNothingLost(files *archive.Archive) error {
	last := w.machine.Replica().Head.Version
	vacant := slices.DeleteFunc(slices.Clone(files.Roots), func(root string) bool { return !files.Vacant(root) })
	if last.IsZero() || len(vacant) == 0 {
		return nil
	}
	// An unreadable replica does not prove that the paths were empty before.
	if saved, err := w.lastSave(); err == nil {
		vacant = slices.DeleteFunc(vacant, saved.Vacant)
	}
	if len(vacant) == 0 {
		return nil
	}
	if w.accepted() != last.String() {
		return fmt.Errorf("%q is now missing or empty. Restart the resource to restore it, or erase it from every node: %s",
			vacant[0], w.acceptCommand(last.String()))
	}
	if data, err := w.file.Data(); err == nil {
		if err := w.setSaveAside(data); err != nil {
			return err
		}
	}
	_ = os.Remove(w.acceptFile()) // it applies once, and usually does not exist
	return nil
}

// vacantOnHost reports whether restoring the path would replace no content.
func vacantOnHost(root string) bool {
	files, err := new(archive.Reader).Read([]string{root})
	return err == nil && files.Vacant(root)
}

// lostOnHost reports whether the host has none of what the save has at the path.
func lostOnHost(saved *archive.Archive, root string) bool {
	if _, err := os.Lstat(root); errors.Is(err, fs.ErrNotExist) {
		return saved.Has(root)
	}
	return !saved.Vacant(root) && vacantOnHost(root)
}

// accepted returns the version at which an operator accepts a loss.
func (w *worker) accepted() string {
	onHost, _ := os.ReadFile(w.acceptFile())
	return cmp.Or(strings.TrimSpace(string(onHost)), w.want.hints.Accept)
}

func (w *worker) acceptCommand(version string) string {
	return fmt.Sprintf(manual.Commands("kubectl annotate --overwrite -n %s resources.quorate.io/%s %s=%s"),
		w.want.id.Namespace, w.want.id.Name, v1alpha1.AcceptCheckpointAnnotation, version)
}
