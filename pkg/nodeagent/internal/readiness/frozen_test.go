package readiness

import (
	"os"
	"testing"
	"testing/fstest"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/frozen"
)

func TestFrozenSettings(t *testing.T) {
	frozen.Versioned[loadedSettings](t, "run/"+settingsFileName, settingsFile.Format)
}

// Agents of two releases compare their digests during an upgrade, so a changed digest would cause false warnings.
func TestFrozenFingerprints(t *testing.T) {
	dir := t.TempDir()
	files := fstest.MapFS{
		"etc/main.conf":     {Data: []byte("listen 80\n")},
		"etc/conf.d/a.conf": {Data: []byte("root /srv\n")},
		"web.service":       {Data: []byte("[Service]\n")},
	}
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	var report *v1alpha1.AgentFingerprints
	t.Run("survey", func(t *testing.T) {
		t.Chdir(dir) // a directory's digest covers the paths of its files
		s := newSurvey([]byte("key"), nil, nil)
		for _, item := range []string{"etc", "missing", "user root", "group root", portItem(80)} {
			s.add(item)
		}
		s.addUnit("unit web.service", []string{"web.service"})
		s.listings = append(s.listings, prints{servesItem + "192.0.2.1:80": "0"})
		report = s.report()
	})
	frozen.Unchanged(t, "wire/fingerprints.json", report)
}
