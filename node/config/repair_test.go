package config

import "testing"

func TestValuesOfRepairAfter(t *testing.T) {
	const unchanged = "30m"
	for text, want := range map[string]string{
		"10s": "10s", "90m": "1h30m", "off": "off", "9s": unchanged, "0": unchanged, "-1h": unchanged, "30": unchanged, "": unchanged,
	} {
		c := Default()
		err := setRepairAfter(&c, text)
		reloaded := Default().TakeLive(c)
		if got := showRepairAfter(&reloaded); got != want || (err != nil) != (want == unchanged) {
			t.Errorf("%q is read as %s, want %s: %v", text, got, want, err)
		}
	}
}
