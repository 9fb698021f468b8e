package postgresql

import "testing"

const scramSecret = "SCRAM-SHA-256$16:c2FsdA==$QArtXEn401V2Jg4uvZ6/uWnhgcBgaf4O6Pvu7LW8gb8=:hy1N9MDaXTDM7vYsvl08QmoN0njbPLwLRBNdtikjmAI="

func TestSCRAMMatches(t *testing.T) {
	for password, want := range map[string]bool{"fine one": true, "\ufb01ne\u00a0o\u00adne": true, scramSecret: true, "fine": false, "": false} {
		if scramMatches(scramSecret, password) != want {
			t.Errorf("%q: want %t", password, want)
		}
	}
}

func FuzzSCRAMMatches(f *testing.F) {
	for _, seed := range []string{scramSecret, "", "md5abc", "SCRAM-SHA-256$2147483647:c2FsdA==$a:b"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, stored string) {
		if stored != "other" && scramMatches(stored, "other") {
			t.Fatalf("%q matches", stored)
		}
	})
}
