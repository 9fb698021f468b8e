package reservation

import (
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/pkg/model"
)

func TestFrozenKey(t *testing.T) {
	type parts struct {
		Cluster uint32
		Node    model.NodeID
		Epoch   model.Epoch
	}
	frozen.Format(t, "disk/key.txt", func(p *parts) ([]byte, error) {
		k, err := NewKey(p.Cluster, p.Node, p.Epoch)
		return []byte(hex(k)), err
	}, func(raw []byte) (*parts, error) {
		var k Key
		err := k.UnmarshalText(raw)
		return &parts{Cluster: k.Cluster(), Node: k.Node(), Epoch: k.Epoch()}, err
	})
}

func TestFrozenAdmission(t *testing.T) {
	frozen.JSON[admission](t, "run/path-admission.json")
}

func TestFrozenEmulation(t *testing.T) {
	file := filepath.Join(t.TempDir(), "disk.img")
	d := &sidecar{file: file, path: file + sidecarSuffix}
	frozen.File(t, "disk/sidecar.json", file+".quorate-pr", d.replace, func() (read *Array, err error) {
		err = d.locked(t.Context(), func(a *Array) (bool, error) { read = a; return false, nil })
		return read, err
	})
	frozen.JSON[Status](t, "disk/"+attrStatus+".json")
	frozen.JSON[wireCommand](t, "disk/"+attrCommand+".json")
}
