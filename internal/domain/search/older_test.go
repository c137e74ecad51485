package search

import "testing"

func TestIsOlderVersion(t *testing.T) {
	for _, c := range []struct {
		version, other string
		want           bool
	}{
		{"0.9", "2.0", true}, {"v1.9", "1.10", true}, {"1.2.0", "2.0", true}, {"meter-1.9", "Meter-2.0", true}, {"1.0+b7", "2.0", true},
		{"2.0", "1.3.5", false}, {"2.0.0", "2.0", false}, {"2.0-rc1", "2.0", false}, {"2.0", "2.0-fix", false},
		{"1a2b3c", "2.0", false}, {"app-1.0", "modem-2.0", false}, {"fixed", "2.0", false}, {"", "2.0", false}, {"1.0", "", false},
	} {
		if got := IsOlderVersion(c.version, c.other); got != c.want {
			t.Errorf("%q is older than %q: got %t", c.version, c.other, got)
		}
	}
}
