package manual

import (
	"cmp"
	"html"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// Hit is a section of a manual page that matches a search.
type Hit struct {
	Title   string // the page's title
	Heading string // the section's heading; "" for the beginning of the page
	Address string
	Excerpt string // the paragraph, list item or table row that matches best

	score int
}

// These are the limits of a search in the manual.
const (
	MaxHits    = 30
	maxWords   = 10
	maxExcerpt = 240 // characters
)

// section holds the searchable text below one heading, with one line for each paragraph, list item or
// table row.
type section struct {
	Hit
	lines   []string
	chapter string
	isFirst bool // the section is the beginning of its page

	topic                searchable // the page's name, such as "schedules" for the page "Recurring commands"
	title, heading, body searchable
}

var (
	headingStart = regexp.MustCompile(`<h[1-4] id="`)
	anyTag       = regexp.MustCompile(`<[^>]*>`)
	lineEnds     = strings.NewReplacer("\n", " ", "</p>", "\n", "</li>", "\n", "</td>\n</tr>", "\n", "</th>\n</tr>", "\n", "</pre>", "\n", "</td>", " ·", "</th>", " ·")
)

// sections returns the searchable sections of all manual pages. The first call renders all pages.
var sections = sync.OnceValue(func() (all []section) {
	cache := stemCache{}
	for _, name := range slices.Sorted(maps.Keys(pages())) {
		page := Find(name)
		chapter := ChapterOf(name)
		for i, part := range headingStart.Split(page.HTML, -1)[1:] {
			anchor, part, _ := strings.Cut(part, `">`)
			heading, body, _ := strings.Cut(part, "</h")
			s := section{Hit: Hit{Title: page.Title, Address: Address(name)}, chapter: chapter, isFirst: i == 0, topic: cache.prepare(path.Base(Address(name)))}
			if i > 0 {
				s.Heading = withoutTags(heading)
				s.Address = s.Address + "#" + anchor
			}
			text := withoutTags(lineEnds.Replace("</h" + body))
			s.lines = strings.Split(text, "\n")
			s.title = cache.prepare(s.Title)
			s.heading = cache.prepare(cmp.Or(s.Heading, s.Title))
			s.body = cache.prepare(text)
			all = append(all, s)
		}
	}
	return all
})

func withoutTags(text string) string { return html.UnescapeString(anyTag.ReplaceAllString(text, "")) }

// Search returns up to MaxHits sections of the manual that contain every word of the query, best match first.
// Matching ignores case, and includes parts of longer words, other forms of a word and its usual synonyms. Matches in a
// heading score highest, and guides rank above the chapter Reference. The chapter Development is searched only if withDevelopment is set.
func Search(query string, withDevelopment bool) (hits []Hit) {
	terms := parseTerms(query)
	var found []section
	for _, s := range sections() {
		if s.chapter == development && !withDevelopment {
			continue
		}
		s.score = s.rate(terms)
		if s.score > 0 {
			found = append(found, s)
		}
	}
	slices.SortStableFunc(found, func(a, b section) int { return b.score - a.score })
	for _, s := range found[:min(len(found), MaxHits)] {
		s.Excerpt = s.excerpt(terms)
		hits = append(hits, s.Hit)
	}
	return hits
}

// rate returns the section's relevance score for the terms, or 0 if any term does not occur.
func (s *section) rate(terms []term) (score int) {
	for _, t := range terms {
		n := 10*s.heading.weigh(t, 1) + 3*max(s.title.weigh(t, 1), s.topic.weigh(t, 1)) + s.body.weigh(t, 5)
		if n == 0 {
			return 0
		}
		score += n
	}
	if score > 0 && s.heading.consistsOf(terms) { // the section is about nothing else
		score += 30
	}
	switch {
	case score > 0 && s.isFirst && (s.topic.consistsOf(terms) || s.title.consistsOf(terms)): // so is the whole page
		return score + 100
	case s.chapter == reference || s.chapter == development:
		return (score + 2) / 3
	}
	return score
}

// excerpt returns the first of the section's lines that contain the most terms. A long line is shortened to the part
// around the first matching word.
func (s *section) excerpt(terms []term) string {
	cache := stemCache{}
	best := ""
	most := -1
	for _, line := range s.lines {
		n := cache.prepare(line).countTerms(terms)
		if n > most && strings.TrimSpace(line) != "" {
			best = line
			most = n
		}
	}
	parts := strings.Fields(best)
	first := slices.IndexFunc(parts, func(part string) bool { return cache.prepare(part).countTerms(terms) > 0 })
	if lead := 12; first > lead && len(best) > maxExcerpt {
		parts = append([]string{"…"}, parts[first-lead:]...)
	}
	text := []rune(strings.Join(parts, " "))
	if len(text) > maxExcerpt {
		text = append(text[:maxExcerpt], '…')
	}
	return string(text)
}
