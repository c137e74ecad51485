package view

import (
	"strings"
	"testing"
)

func TestWarnings(t *testing.T) {
	for _, c := range []struct {
		text  string
		level Hazard
		says  string
	}{
		{"read /3/0/0\nexecute /3/0/5\nexecute /3/0/5", Destroys, "execute /3/0/5 is Factory Reset"},
		{"executelegacy /3/0/5 now", Destroys, "Factory Reset"},
		{`coap {"method":"post","uri":"/3/0/5"}`, Destroys, "Factory Reset"},
		{`coap {"method":"delete","uri":"/1/0"}`, Destroys, "may be unable to reconnect"},
		{"execute /3/0/4 0='now'", Interrupts, "Reboot"},
		{"execute /1/7/4", Interrupts, "Disable"},
		{"execute /33000/0/1", UnknownHazard, "cannot undo"},
		{"delete /3303/1", UnknownHazard, "removes the instance"},
	} {
		if got := HazardWarnings(c.text, c.level); len(got) != 1 || !strings.Contains(got[0], c.says) || HazardWarnings(c.text, c.level+1) != nil {
			t.Errorf("%q: %q", c.text, got)
		}
	}
	for _, text := range []string{"read /3/0/5", "execute /1/0/8", `write /3/0/14 "execute /3/0/5"`, `coap {"method":"get","uri":"/3/0/5"}`, "exec", ""} {
		if got := HazardWarnings(text, UnknownHazard); got != nil {
			t.Errorf("%q: %q", text, got)
		}
	}
}
