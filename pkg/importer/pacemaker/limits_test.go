package pacemaker

import (
	"fmt"
	"strings"
	"testing"
)

func TestOversizedTokens(t *testing.T) {
	for _, form := range []string{`<nodes description="%s"/>`, "<%s/>", "<!-- < %s -->", "<![CDATA[%s]]>", "%s"} {
		for size, refused := range map[int]bool{maxToken - 100: false, maxToken + 1: true} {
			cib := fmt.Appendf(nil, "<configuration>\n"+form+"</configuration>", strings.Repeat("x", size))
			_, err := parseElements(cib)
			if refused != (err != nil) || refused && !strings.Contains(err.Error(), "line 2: a tag, text or comment exceeds the limit of 256 KiB") {
				t.Errorf("%s with %d bytes: %v", form, size, err)
			}
		}
	}
}

func TestOversizedCorosyncSection(t *testing.T) {
	_, err := parseCorosync([]byte(strings.Repeat("x", maxSettingPath) + " {\na: 1\n}\n"))
	if err == nil || !strings.Contains(err.Error(), "limit of 255 bytes") {
		t.Errorf("got %v", err)
	}
}

func TestCorosyncLineEnds(t *testing.T) {
	for end, refused := range map[string]bool{"\r\n": false, "\r": true} {
		_, err := parseCorosync([]byte(strings.ReplaceAll("# comment;totem {;version: 2;};", ";", end)))
		if refused != (err != nil) {
			t.Errorf("%q: %v", end, err)
		}
	}
}
