package ui

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
)

// The manual says that operators add devices, that the server rejects them, and that users sign in. Only devices register.
func TestPagesUseTheWordsOfTheManual(t *testing.T) {
	other := regexp.MustCompile(`[>}](Register|Refused|People)[ <]`)
	files, err := filepath.Glob("internal/*/*/*.html")
	if err != nil || len(files) == 0 {
		t.Fatalf("no templates: %v", err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if found := other.FindSubmatch(text); found != nil {
			t.Errorf("%s has the label %q", file, found[1])
		}
	}
	c := allPages()
	for _, item := range slices.Concat(c.MainMenu, c.SearchItems) {
		if other.MatchString(">" + item.Name + "<") {
			t.Errorf("a menu has the item %q", item.Name)
		}
	}
}
