package scram

import "testing"

const secret = "SCRAM-SHA-256$16:c2FsdA==$QArtXEn401V2Jg4uvZ6/uWnhgcBgaf4O6Pvu7LW8gb8=:hy1N9MDaXTDM7vYsvl08QmoN0njbPLwLRBNdtikjmAI="

func TestMatches(t *testing.T) {
	for password, want := range map[string]bool{"fine one": true, "\ufb01ne\u00a0o\u00adne": true, secret: true, "fine": false, "": false} {
		if Matches(secret, password) != want {
			t.Errorf("%q: want %t", password, want)
		}
	}
}

func FuzzMatches(f *testing.F) {
	for _, seed := range []string{secret, "", "md5abc", "SCRAM-SHA-256$2147483647:c2FsdA==$a:b"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, stored string) {
		if stored != "other" && Matches(stored, "other") {
			t.Fatalf("%q matches", stored)
		}
	})
}
