package manual

import (
	"cmp"
	"html"
	"maps"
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
	lines    []string
	lower    string // all lines, in lower case
	forUsers bool   // false in the chapter Development
}

var (
	headingStart = regexp.MustCompile(`<h[1-4] id="`)
	anyTag       = regexp.MustCompile(`<[^>]*>`)
	lineEnds     = strings.NewReplacer("\n", " ", "</p>", "\n", "</li>", "\n", "</td>\n</tr>", "\n", "</th>\n</tr>", "\n", "</pre>", "\n", "</td>", " ·", "</th>", " ·")
)

// sections returns the searchable sections of all manual pages. The first call renders all pages.
var sections = sync.OnceValue(func() (all []section) {
	for _, name := range slices.Sorted(maps.Keys(pages())) {
		page := Find(name)
		forUsers := ChapterOf(name) != development
		for i, part := range headingStart.Split(page.HTML, -1)[1:] {
			anchor, part, _ := strings.Cut(part, `">`)
			heading, body, _ := strings.Cut(part, "</h")
			s := section{Hit: Hit{Title: page.Title, Address: Address(name)}, forUsers: forUsers}
			if i > 0 {
				s.Heading = withoutTags(heading)
				s.Address = s.Address + "#" + anchor
			}
			text := withoutTags(lineEnds.Replace("</h" + body))
			s.lines = strings.Split(text, "\n")
			s.lower = strings.ToLower(text)
			all = append(all, s)
		}
	}
	return all
})

func withoutTags(text string) string { return html.UnescapeString(anyTag.ReplaceAllString(text, "")) }

// Search returns up to MaxHits sections of the manual that contain every word of the query, best match
// first. Matching ignores case and includes parts of longer words. Matches in a heading score highest.
// The chapter Development is searched only if withDevelopment is set.
func Search(query string, withDevelopment bool) (hits []Hit) {
	words := strings.Fields(strings.ToLower(query))
	words = words[:min(len(words), maxWords)]
	for i, word := range words {
		words[i] = cmp.Or(strings.Trim(word, `"'?,.`), word)
	}
	for _, s := range sections() {
		if !s.forUsers && !withDevelopment {
			continue
		}
		s.score = s.rate(words)
		if s.score > 0 {
			s.Excerpt = s.excerpt(words)
			hits = append(hits, s.Hit)
		}
	}
	slices.SortStableFunc(hits, func(a, b Hit) int { return b.score - a.score })
	return hits[:min(len(hits), MaxHits)]
}

// rate returns the section's relevance score for the search words, or 0 if any word does not occur.
func (s *section) rate(words []string) (score int) {
	heading := strings.ToLower(cmp.Or(s.Heading, s.Title))
	title := strings.ToLower(s.Title)
	for _, word := range words {
		n := 10*min(strings.Count(heading, word), 1) + 3*min(strings.Count(title, word), 1) + min(strings.Count(s.lower, word), 5)
		if n == 0 {
			return 0
		}
		score += n
	}
	return score
}

// excerpt returns the first of the section's lines that contain the most search words. A long line is
// shortened to the part around the first matching word.
func (s *section) excerpt(words []string) string {
	best := ""
	most := -1
	for _, line := range s.lines {
		lower := strings.ToLower(line)
		if n := len(slices.DeleteFunc(slices.Clone(words), func(w string) bool { return !strings.Contains(lower, w) })); n > most && strings.TrimSpace(line) != "" {
			best = line
			most = n
		}
	}
	parts := strings.Fields(best)
	first := slices.IndexFunc(parts, func(part string) bool {
		return slices.ContainsFunc(words, func(w string) bool { return strings.Contains(strings.ToLower(part), w) })
	})
	if lead := 12; first > lead && len(best) > maxExcerpt {
		parts = append([]string{"…"}, parts[first-lead:]...)
	}
	text := []rune(strings.Join(parts, " "))
	if len(text) > maxExcerpt {
		text = append(text[:maxExcerpt], '…')
	}
	return string(text)
}
