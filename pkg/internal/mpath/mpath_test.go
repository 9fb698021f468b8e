package mpath

import "testing"

func TestLimited(t *testing.T) {
	const maps = "dm-0 on\ndm-1 12 chk\ndm-10 55 sec\ndm-3 -\n"
	for name, want := range map[string]bool{"dm-0": false, "dm-1": true, "dm-10": true, "dm-3": false, "dm-4": false} {
		if got := limited(maps, name); got != want {
			t.Errorf("limited(%s) = %t", name, got)
		}
	}
}

func TestDelimiter(t *testing.T) {
	for partition, want := range map[string]string{"mpath1-part2": "-part", "mpath1p12": "p", "mpath13": ""} {
		if got := delimiter("mpath1", partition); got != want {
			t.Errorf("delimiter(%s) = %q, want %q", partition, got, want)
		}
	}
}
