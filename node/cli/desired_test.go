package cli

import "testing"

func TestDesiredText(t *testing.T) {
	for value, want := range map[string]string{`"+09:00"`: "+09:00", `""`: `""`, ``: orNone(""), `3600`: "3600", `"a\u001b[2J"`: `"a\x1b[2J"`} {
		if got := desiredText([]byte(value)); got != want {
			t.Errorf("%s is shown as %s, want %s", value, got, want)
		}
	}
}
