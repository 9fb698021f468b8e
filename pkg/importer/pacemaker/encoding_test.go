package pacemaker

import (
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"
)

func imported(t *testing.T, cib, corosync string) string {
	t.Helper()
	r, err := Import([]byte(cib), Options{Corosync: append([]byte{}, corosync...)})
	if err != nil {
		return err.Error()
	}
	var out strings.Builder
	if err := r.Write(&out, YAML); err != nil {
		t.Fatal(err)
	}
	if err := r.Report.Write(&out); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestEncodings(t *testing.T) {
	cib, conf := string(read(t, "nfs.xml")), string(read(t, "nfs.conf"))
	utf16 := func(order unicode.Endianness, bom unicode.BOMPolicy) func(string) string {
		return func(s string) string {
			s, _ = unicode.UTF16(order, bom).NewEncoder().String(s)
			return s
		}
	}
	want := imported(t, cib, conf)
	for name, encode := range map[string]func(string) string{
		"BOM and CRLF": func(s string) string { return "\ufeff" + strings.ReplaceAll(s, "\n", "\r\n") },
		"UTF-16LE":     utf16(unicode.LittleEndian, unicode.UseBOM),
		"UTF-16BE":     utf16(unicode.BigEndian, unicode.UseBOM),
	} {
		if got := imported(t, encode(`<?xml version="1.0" encoding="UTF-16"?>`+cib), encode(conf)); got != want {
			t.Errorf("%s changes the result:\n%s", name, got)
		}
	}
	if got := imported(t, utf16(unicode.LittleEndian, unicode.IgnoreBOM)(cib), conf); !strings.Contains(got, "convert it to UTF-8") {
		t.Errorf("UTF-16 without a byte order mark: %s", got)
	}
}

func TestWrongCorosyncFile(t *testing.T) {
	const cib = `<configuration><crm_config><cluster_property_set id="s"><nvpair id="n" name="cluster-name" value="ours"/>` +
		`</cluster_property_set></crm_config><nodes><node id="1" uname="a"/></nodes></configuration>`
	for conf, want := range map[string]string{
		"":                                  "corosync.conf is empty",
		"totem {;version: 2;}":              "corosync.conf has no nodelist",
		"totem {;cluster_name: theirs;}":    "belongs to cluster theirs, but the CIB to cluster ours",
		"nodelist {;node {;name: other;};}": "the nodelist of corosync.conf does not have node a",
		"nodelist {;node {;name: a;};}":     "corosync.conf has no IP address of node a",

		"nodelist {;node {;name: a;ring 1_addr: 10.0.0.1;};}": `the setting "ring 1_addr" for node a, but corosync knows only`,
		"nodelist {;node {;name: a;ring8_addr: 10.0.0.1;};}":  `the setting "ring8_addr" for node a, but corosync knows only`,
	} {
		if got := imported(t, cib, strings.ReplaceAll(conf, ";", "\n")); !strings.Contains(got, want) || strings.Contains(got, "with --corosync") {
			t.Errorf("%q: want %q and no advice to use --corosync:\n%s", conf, want, got)
		}
	}
}
