package ui

import (
	"regexp"
	"slices"
	"testing"
)

// The manual says that operators add devices, that the server rejects them, and that users sign in. Only devices register.
func TestPagesUseTheWordsOfTheManual(t *testing.T) {
	other := regexp.MustCompile(`[>}](Register|Refused|People)[ <]`)
	for file, text := range readFiles(t, ".html") {
		if found := other.FindStringSubmatch(text); found != nil {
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
