package journal

import (
	"maps"
	"testing"
)

func lettersAsGroups(letters string) groupSet {
	set := groupSet{}
	for _, letter := range letters {
		set[string(letter)] = true
	}
	return set
}

// Agents of different releases must compute the same digest.
func TestFrozenDigest(t *testing.T) {
	if got := digestOf(lettersAsGroups("ab")); got != 0xca978112^0x3e23e816^1 {
		t.Errorf("the digest is %#x", got)
	}
}

func TestDecodeDigest(t *testing.T) {
	const many = "abcdefghijklmnop"
	for name, tc := range map[string]struct{ reported, assigned, running, want string }{
		"missed the assignment": {"a", "ab", "a", "a"},
		"started it":            {"a", "ab", "ab", "ab"},
		"half way":              {"abc", "ade", "ace", "ace"},
		"released all":          {many, "", "", ""},
		"missed a large drain":  {many, "", many, many},
		"too many to try":       {many, "a", "abc", "a"},
		"an unknown group":      {"ab", "ac", "acz", "a"},
	} {
		digest := digestOf(lettersAsGroups(tc.running))
		got := decodeDigest(digest, lettersAsGroups(tc.reported), lettersAsGroups(tc.assigned))
		if !maps.Equal(got, lettersAsGroups(tc.want)) {
			t.Errorf("%s: got %v, want %q", name, got, tc.want)
		}
	}
}
