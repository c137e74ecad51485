package outbound

import "testing"

func TestBlank(t *testing.T) {
	for _, c := range [][3]string{
		{"the password pass is wrong: pass", "pass", "the password … is wrong: …"},
		{"bypass", "pass", "bypass"},
		{"xlongsecretx", "longsecret", "x…x"},
		{"text", "", "text"},
	} {
		if got := Blank(c[0], c[1]); got != c[2] {
			t.Errorf("%q without %q is %q", c[0], c[1], got)
		}
	}
}
