package provision

import "testing"

func TestGroupNamesIgnoreInvisibleBreakHints(t *testing.T) {
	for _, name := range []string{"Alt\u00adstadt", "Alt\u200bstadt", "Alt\u2060stadt"} {
		if got := GroupName(name); got != "Altstadt" {
			t.Errorf("%q becomes %q", name, got)
		}
	}
}

func TestNamesWithoutAVisibleCharacterAreBlank(t *testing.T) {
	for name, want := range map[string]bool{
		"\u3164": true, "\u2800": true, " \u200b\uffa0\ufe0f": true, "\t\u00a0": true,
		"": false, "\u2801": false, "a\u3164": false, "\u2764\ufe0f": false,
	} {
		if IsBlank(name) != want {
			t.Errorf("%+q is blank: got %t", name, !want)
		}
	}
}
