package manual

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// Chapter is a part of the manual, such as "Devices". The index defines the chapters: each of its
// second-level headings begins one, and the first column of the tables below it lists the pages.
type Chapter struct {
	Title   string
	Address string // of the chapter's heading in the index
	Pages   []Link
}

// Link is an entry of the manual's navigation.
type Link struct{ Text, Address string }

// These are the titles of the chapters for looking things up, and for people who change the code.
const (
	reference   = "Reference"
	development = "Development"
)

var linkInFirstColumn = regexp.MustCompile(`<tr>\s*<td><a href="([^"#]+)">(.*?)</a>`)

// Chapters returns the chapters in the order of the index. The caller must not change the result.
func Chapters() []Chapter { return chapters() }

var chapters = sync.OnceValue(func() (all []Chapter) {
	index := Find(Index)
	for i, part := range strings.Split(index.HTML, "<h2 ")[1:] {
		chapter := Chapter{Title: index.Headings[i].Text, Address: Root + "#" + index.Headings[i].Anchor}
		for _, link := range linkInFirstColumn.FindAllStringSubmatch(part, -1) {
			chapter.Pages = append(chapter.Pages, Link{Text: withoutTags(link[2]), Address: link[1]})
		}
		all = append(all, chapter)
	}
	return all
})

// ChapterOf returns the title of the chapter that lists the named page, or the index of the page's
// folder. It returns "" for the manual's own index.
func ChapterOf(name string) string {
	page := Address(name)
	folder := Address(path.Join(path.Dir(name), Index))
	for _, chapter := range chapters() {
		if slices.ContainsFunc(chapter.Pages, func(l Link) bool { return l.Address == page || l.Address == folder }) {
			return chapter.Title
		}
	}
	return ""
}
