package manual

import (
	"slices"
	"testing"
)

func TestEveryPageIsInOneChapter(t *testing.T) {
	var titles []string
	listed := map[string]bool{}
	for _, chapter := range Chapters() {
		titles = append(titles, chapter.Title)
		for _, page := range chapter.Pages {
			if listed[page.Address] {
				t.Errorf("the index has two rows for %s", page.Address)
			}
			listed[page.Address] = true
		}
	}
	if want := []string{"Start", "Devices", "Data", "Updates", "Operate", "Reference", development}; !slices.Equal(titles, want) {
		t.Errorf("the chapters are %q, want %q", titles, want)
	}
	for name := range pages() {
		if name != Index && ChapterOf(name) == "" {
			t.Errorf("%s is in no chapter: give it a table row in docs/README.md", name)
		}
	}
}

func TestChapterOf(t *testing.T) {
	for name, want := range map[string]string{
		Index: "", "backup": "Operate", "commands": "Devices",
		"formats/backup": development, "decisions/backup": development, "internals/benchmarks": development,
	} {
		if got := ChapterOf(name); got != want {
			t.Errorf("%s is in %q, want %q", name, got, want)
		}
	}
}
