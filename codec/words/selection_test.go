package words

import "testing"

func TestParseSelection(t *testing.T) {
	for typed, isValid := range map[string]bool{
		"group:North -group:North/Hospital": true,
		`-hw:"M ""200""" -"region:north"`:   true,
		"-urn:imei:1 -urn:x -aa:bb:cc":      true,
		"-group:'s-Hertogenbosch -O'Brien":  true,
		"CN=pump imei:35":                   true,
		"- group:Hospital":                  false,
		"-grop:Hospital":                    false,
		"-region:north":                     false,
		"-device_group:Hospital":            false,
		"--group:Hospital":                  false,
		"–group:Hospital":                   false,
		"not group:Hospital":                false,
		`-hw:"M200 state:late`:              false,
		"-hw:“M200”":                        false,
		"-attr.use:*are":                    false,
		`-hw:A*,B* -hw:"*C"`:                true,
		"-hw:A,'B'":                         false,
	} {
		if s, err := ParseSelection(typed); (err == nil) != isValid || s.Purpose != ToAct {
			t.Errorf("%s: %v, purpose %d", typed, err, s.Purpose)
		}
	}
}
