package lvm

import (
	"errors"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/kept"
)

const report = `{"report": [{"lv": [
{"lv_kernel_major":"253", "lv_kernel_minor":"1", "vg_name":"vg", "lv_name":"classic", "lv_size":"16777216",
 "vg_free":"20971520", "segtype":"linear", "lv_tags":"a,quorate-no-snapshots"},
{"lv_kernel_major":"253", "lv_kernel_minor":"2", "vg_name":"vg", "lv_name":"thin", "lv_size":"16777216",
 "pool_lv":"pool", "segtype":"thin"},
{"vg_name":"vg", "lv_name":"pool", "lv_size":"67108864", "data_percent":"25.00", "metadata_percent":"10.00"},
{"vg_name":"other", "lv_name":"pool", "lv_size":"1"}]}]}`

func TestRoom(t *testing.T) {
	const classic, thin = "253:1", "253:2"
	for _, tc := range []struct {
		number, from, to string
		want             error
	}{
		{classic, "", "", nil},
		{classic, "20971520", "16777216", kept.ErrNoRoom},
		{thin, "25.00", "25,00", nil},
		{thin, "25.00", "80.00", kept.ErrNoRoom},
		{thin, "25.00", "", kept.ErrNoRoom},
		{thin, "10.00", "90.00", kept.ErrNoRoom},
	} {
		v, err := parse(strings.Replace(report, tc.from, tc.to, 1), tc.number)
		if err != nil || !errors.Is(v.CheckRoom(), tc.want) || v.OptedOut() != (tc.number == classic) {
			t.Errorf("%+v: error %v, room %v, opted out %t", tc, err, v.CheckRoom(), v.OptedOut())
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(report)
	f.Add(`{"report":[null,{"lv":[null]}]}`)
	f.Fuzz(func(t *testing.T, text string) {
		if v, err := parse(text, "253:2"); err != nil && v.CheckRoom() == nil {
			t.Error("an unknown volume has room")
		}
	})
}
