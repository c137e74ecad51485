package config

import (
	"strings"
	"testing"
)

func TestMapTilesAreCheckedAtTheStart(t *testing.T) {
	const tiles = "https://tiles.example.com/{z}/{x}/{y}.png"
	for args, want := range map[string]string{"": "", "--map-tiles " + tiles: tiles, "--map-tiles " + tiles + " --map-tiles off": ""} {
		if got := load(t, args, "", "").Config.MapTiles; got != want {
			t.Errorf("%s: %q", args, got)
		}
	}
	if _, err := Load(sources("--map-tiles https://tiles.example.com/", "", "")); err == nil || !strings.Contains(err.Error(), "{z}, {x} and {y}") {
		t.Errorf("a URL without placeholders: %v", err)
	}
}
