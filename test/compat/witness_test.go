package compat

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/pkg/replica"
	"github.com/quorate/quorate/pkg/reservation"
	"github.com/quorate/quorate/pkg/witness"
	"github.com/quorate/quorate/pkg/witness/disk"
	"github.com/quorate/quorate/pkg/witness/fileshare"
	"github.com/quorate/quorate/pkg/witness/lease"
	"github.com/quorate/quorate/pkg/witness/witnesstest"
)

func TestFrozenReplica(t *testing.T) {
	frozen.Format(t, "witness/copy.gz", func(c *replica.Copy) ([]byte, error) {
		return replica.Encode(c.Objects("demo"), witness.MaxState)
	}, replica.Decode, func(c *replica.Copy) { c.Groups[0].Status.Assignment = frozen.Filled[v1alpha1.Assignment]() })

	type page struct {
		Entries []replica.Entry
		Token   string
	}
	frozen.Format(t, "api/journal-page.gz", func(p *page) ([]byte, error) {
		raw, _, _, err := replica.Page(p.Entries)
		return raw, err
	}, func(raw []byte) (*page, error) {
		entries, err := replica.ReadPage(raw)
		return &page{Entries: entries, Token: replica.TokenOf(entries)}, err
	}, func(p *page) {
		fencing := p.Entries[0]
		fencing.Request, fencing.Status = nil, nil
		fencing.Fencing.Proof.Proof = v1alpha1.ProofPowerFenced
		p.Entries[0].Fencing = nil
		decision, move := p.Entries[0], p.Entries[0]
		decision.Request, move.Status = nil, nil
		move.Request.ID, move.Request.Verb, move.Request.Changes[0].Field = replica.RequestPrefix+"1", replica.VerbMove, replica.FieldMove
		p.Entries = []replica.Entry{decision, move, fencing}
	})
}

// fillWitness makes node 1 the holder, which saves vote records and a state.
func fillWitness(t *testing.T, d witness.Device) {
	t.Helper()
	me, c := witnesstest.Key(t, 1, 5), frozen.Filled[witness.Content]()
	c.ClusterID, c.State, c.StateLost = witnesstest.Cluster, []byte("the state"), false
	must(t, errors.Join(d.Register(t.Context(), me), d.Take(t.Context(), me, 0), d.Save(t.Context(), me, *c)))
}

type witnessReading struct {
	Status  witness.Status
	Content witness.Content
}

// readWitness has node 2 take the witness over and load it.
func readWitness(t *testing.T, d witness.Device) witnessReading {
	t.Helper()
	me := witnesstest.Key(t, 2, 1)
	must(t, d.Register(t.Context(), me))
	status, err := d.Look(t.Context(), me)
	must(t, err)
	must(t, d.Take(t.Context(), me, status.Holder))
	content, err := d.Load(t.Context())
	must(t, err)
	return witnessReading{Status: status, Content: content}
}

// image is a disk in memory.
type image []byte

func (m image) ReadAt(p []byte, at int64) (int, error)  { return copy(p, m[at:]), nil }
func (m image) WriteAt(p []byte, at int64) (int, error) { return copy(m[at:], p), nil }
func (m image) Size() (int64, error)                    { return int64(len(m)), nil }
func (m image) Close() error                            { return nil }

// The sample lists the rows of the disk that are not zero, as offset and bytes.
func TestFrozenDiskWitness(t *testing.T) {
	const row = 64
	open := func(t *testing.T, m image) witness.Device {
		t.Helper()
		d, err := disk.New(t.Context(), "witness", reservation.NewFake().Host("node"), m, witnesstest.Cluster)
		must(t, err)
		return d
	}
	frozen.Each(t, "witness/disk.txt", func() (dump []byte, _ error) {
		m := make(image, disk.MinSize)
		fillWitness(t, open(t, m))
		for at := 0; at < len(m); at += row {
			if used := bytes.TrimRight(m[at:at+row], "\x00"); len(used) > 0 {
				dump = fmt.Appendf(dump, "%08x %x\n", at, used)
			}
		}
		return dump, nil
	}, func(t *testing.T, s frozen.Sample) {
		m := make(image, disk.MinSize)
		for line := range strings.Lines(string(s.Bytes)) {
			var at int
			var used []byte
			_, err := fmt.Sscanf(line, "%x %x", &at, &used)
			must(t, err)
			copy(m[at:], used)
		}
		frozen.WantValues(t, s, readWitness(t, open(t, m)))
	})
}

// The sample maps the names of the share's files to their content.
func TestFrozenFileShareWitness(t *testing.T) {
	open := func(t *testing.T, dir string) witness.Device {
		t.Helper()
		d, err := fileshare.Open(t.Context(), fileshare.Options{Path: dir, Cluster: witnesstest.Cluster, AnyFileSystem: true})
		must(t, err)
		return d
	}
	frozen.Each(t, "witness/file-share.json", func() ([]byte, error) {
		dir, files := t.TempDir(), map[string]string{}
		fillWitness(t, open(t, dir))
		entries, err := os.ReadDir(dir)
		must(t, err)
		for _, e := range entries {
			raw, err := os.ReadFile(filepath.Join(dir, e.Name()))
			must(t, err)
			files[e.Name()] = string(raw)
		}
		return json.MarshalIndent(files, "", " ")
	}, func(t *testing.T, s frozen.Sample) {
		dir, files := t.TempDir(), map[string]string{}
		must(t, json.Unmarshal(s.Bytes, &files))
		for name, content := range files {
			must(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
		}
		frozen.WantValues(t, s, readWitness(t, open(t, dir)))
	})
}

func (a *apiServer) testLeaseWitness(t *testing.T) {
	open := func(t *testing.T) witness.Device {
		t.Helper()
		d, err := lease.Open(t.Context(), lease.Options{Kubeconfig: a.kubeconfig, Namespace: "default", Name: "witness", Cluster: witnesstest.Cluster})
		must(t, err)
		return d
	}
	frozen.Each(t, "witness/lease.jsonl", func() ([]byte, error) {
		fillWitness(t, open(t))
		return export(t, a.kubeconfigFile, "leases,configmaps", "--namespace=default"), nil
	}, func(t *testing.T, s frozen.Sample) {
		for line := range bytes.Lines(s.Bytes) {
			a.restore(t, line)
		}
		got := readWitness(t, open(t))
		got.Status.ID = 0 // derived from the UID, which a restored Lease does not keep
		frozen.WantValues(t, s, got)
	})
}
