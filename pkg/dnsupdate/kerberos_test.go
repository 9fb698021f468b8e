package dnsupdate

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestParseAccount(t *testing.T) {
	for _, tc := range []struct{ user, password, want string }{
		{"dns\n", "hidden \r\n", "dns@AD.TEST"},
		{`LAB\dns`, "hidden", "dns@AD.TEST"},
		{"dns@ad.test", "hidden", "dns@AD.TEST"},
		{"", "hidden", `"username"`},
		{"dns\nhidden", "hidden", `"username"`},
		{"dns", "\n", `"password"`},
		{"dns", "hidden\nnew\nnew", `"password"`}, // kinit would set an expired password from the further lines
	} {
		account, err := ParseAccount(map[string][]byte{"username": []byte(tc.user), "password": []byte(tc.password)}, "ad.test.")
		if got := fmt.Sprintf("%v %#v %v", account, account, err); !strings.Contains(got, tc.want) || strings.Contains(got, "hidden") {
			t.Errorf("%q, %q: got %s, want %s", tc.user, tc.password, got, tc.want)
		}
	}
}

func TestWrongPasswordIsRarelyTried(t *testing.T) {
	attempts := func(message string) (minutes []int) {
		k := &Kerberos{}
		for minute := range 80 {
			err := k.limitLogons(time.Unix(int64(60*minute), 0), func() error {
				minutes = append(minutes, minute)
				return errors.New(message)
			})
			if err == nil {
				t.Fatalf("%s: no error in minute %d", message, minute)
			}
		}
		return minutes
	}
	if got := attempts("kinit: Password incorrect"); !slices.Equal(got, []int{0, 1, 36, 71}) {
		t.Errorf("a wrong password was tried in the minutes %v", got)
	}
	if got := attempts("kinit: Cannot contact any KDC"); len(got) != 80 {
		t.Errorf("an unreachable controller was tried only in the minutes %v", got)
	}
}

// The prerequisite is what stops a former owner's late update.
func TestNsupdateScriptKeepsThePrerequisite(t *testing.T) {
	e, err := Addresses("a", "test", 30, []netip.Addr{netip.MustParseAddr("192.0.2.1")})
	if err != nil {
		t.Fatal(err)
	}
	s := &state{}
	s.marks = append(s.marks, Mark{UID: "x\nsend", Epoch: 1}.record(e))
	const want = `check-names off
zone test.
prereq yxrrset _quorate.a.test. IN TXT "quorate-name-1" "cluster=" "group=" "uid=x\010send" "resource=" "epoch=1" "start=0"
update delete a.test. IN A
update delete a.test. IN AAAA
update delete _quorate.a.test. IN TXT
update add a.test. 30 IN A 192.0.2.1
update add _quorate.a.test. 30 IN TXT "quorate-name-1" "cluster=" "group=" "uid=x" "resource=" "epoch=2" "start=0"
send
`
	if got := strings.ReplaceAll(nsupdateScript(s.publish(e, Mark{UID: "x", Epoch: 2})), "\t", " "); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}
