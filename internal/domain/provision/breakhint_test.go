package provision

import "testing"

func TestGroupNamesIgnoreInvisibleBreakHints(t *testing.T) {
	for _, name := range []string{"Alt\u00adstadt", "Alt\u200bstadt", "Alt\u2060stadt"} {
		if got := GroupName(name); got != "Altstadt" {
			t.Errorf("%q becomes %q", name, got)
		}
	}
}
