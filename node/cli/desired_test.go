package cli

import (
	"strings"
	"testing"
)

func TestDesiredText(t *testing.T) {
	for value, want := range map[string]string{`"+09:00"`: "+09:00", `""`: `""`, ``: orNone(""), `3600`: "3600", `"a\u001b[2J"`: `"a\x1b[2J"`} {
		if got := desiredText([]byte(value)); got != want {
			t.Errorf("%s is shown as %s, want %s", value, got, want)
		}
	}
}

func TestLongValuesAreCut(t *testing.T) {
	long := strings.Repeat("ab", 3000)
	for _, value := range []string{`"` + long + `"`, `{"0":"` + long + `"}`} {
		for _, cell := range []string{desiredText([]byte(value)), formatComparedValue([]byte(value))} {
			if start, cut := strings.CutSuffix(cell, "…"); !cut || len(start) != 48 {
				t.Errorf("%.20s is shown in %d bytes", value, len(cell))
			}
		}
	}
}
