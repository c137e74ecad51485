package web

import (
	"path"
	"strings"
	"testing"
)

// A file that the minifier cannot parse would be served whole.
func TestOurScriptsAndStylesAreMinified(t *testing.T) {
	for name, f := range assets {
		source, _ := staticFiles.ReadFile("static/" + name)
		ours := (path.Ext(name) == ".css" || path.Ext(name) == ".js") && !strings.Contains(name, ".min.")
		if shrunk := len(f.plain()) < len(source); shrunk != ours {
			t.Errorf("%s has %d bytes, and is served with %d", name, len(source), len(f.plain()))
		}
	}
}
