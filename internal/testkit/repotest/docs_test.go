package repotest

import (
	"bytes"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"dormouse/internal/util/release"
)

var (
	codeBlock    = regexp.MustCompile("(?ms)^ *```.*?^ *```")
	codeSpan     = regexp.MustCompile("`[^`]*`")
	link         = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	heading      = regexp.MustCompile(`(?m)^#+ (.*)$`)
	notInAnchor  = regexp.MustCompile(`[^\pL\pN_ -]`)
	microseconds = regexp.MustCompile(`[\d.]+ µs`)
	pageInCode   = regexp.MustCompile(`\bdocs/[\w/-]+\.md\b`)
)

// prose is a page without its code blocks.
func prose(t *testing.T, page string) string {
	t.Helper()
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	return codeBlock.ReplaceAllString(string(text), "")
}

// anchors returns the anchors that GitHub gives the headings of a page.
func anchors(text string) (list []string) {
	for _, h := range heading.FindAllStringSubmatch(text, -1) {
		list = append(list, strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(h[1]), ""), " ", "-"))
	}
	return list
}

func allPages() (list []string) {
	for _, pattern := range []string{"*.md", "docs/*.md", "docs/*/*.md"} {
		found, _ := filepath.Glob(pattern) // the patterns are well formed
		list = append(list, found...)
	}
	return list
}

// indexOf is the README that must link to a page of docs: that of its folder, or else that of docs.
func indexOf(page string) string {
	if page == "docs/README.md" {
		return "README.md"
	}
	if index := path.Join(path.Dir(page), "README.md"); index != page && slices.Contains(allPages(), index) {
		return index
	}
	return "docs/README.md"
}

// Every link leads to a file, and to a heading if it names one. Every page of docs is in its index.
func TestLinksInDocs(t *testing.T) {
	t.Chdir(root)
	linked := map[[2]string]bool{} // from, to
	anchorsOf := map[string][]string{}
	for _, page := range allPages() {
		anchorsOf[page] = anchors(prose(t, page))
	}
	for _, page := range allPages() {
		for _, l := range link.FindAllStringSubmatch(codeSpan.ReplaceAllString(prose(t, page), ""), -1) {
			file, anchor, _ := strings.Cut(l[1], "#")
			if strings.Contains(file, "://") {
				continue
			}
			target := page
			if file != "" {
				target = path.Join(path.Dir(page), file)
				linked[[2]string{page, target}] = true
			}
			if _, err := os.Stat(target); err != nil {
				t.Errorf("%s links to %s, which does not exist", page, l[1])
			} else if anchor != "" && !slices.Contains(anchorsOf[target], anchor) {
				t.Errorf("%s links to %s, which has no such heading", page, l[1])
			}
		}
	}
	for _, page := range allPages() {
		if inside(page, "docs") && !linked[[2]string{indexOf(page), page}] {
			t.Errorf("%s does not link to %s", indexOf(page), page)
		}
	}
}

// A figure that stands twice soon differs. Times in microseconds are always measured ones.
func TestFiguresStandOnOnePage(t *testing.T) {
	t.Chdir(root)
	for _, page := range allPages() {
		if figure := microseconds.FindString(prose(t, page)); figure != "" && page != "docs/figures.md" {
			t.Errorf("%s has the figure %s: it belongs in docs/figures.md", page, figure)
		}
	}
}

// User pages describe the present release in a finalized cluster. What differs in older releases or during an
// upgrade belongs in the changelog.
func TestUserPagesDescribeThisRelease(t *testing.T) {
	t.Chdir(root)
	history := regexp.MustCompile(`(?i)\breleases? (before )?0\.\d|\bearlier releases?\b|format level(\]\([^)]*\))? \d`)
	// The settings explain --migrate.
	exempt := []string{"docs/upgrading.md", "docs/settings.md", "docs/command-line.md"}
	for _, page := range allPages() {
		if path.Dir(page) != "docs" || slices.Contains(exempt, page) {
			continue
		}
		passage := history.FindString(prose(t, page))
		if passage != "" {
			t.Errorf("%s says %q: move that passage to CHANGELOG.md", page, passage)
		}
	}
}

func TestPagesNamedInComments(t *testing.T) {
	t.Chdir(root)
	pages := allPages()
	each(t, func(s source) {
		for _, comment := range s.file.Comments {
			for _, page := range pageInCode.FindAllString(comment.Text(), -1) {
				if !slices.Contains(pages, page) {
					t.Errorf("%s names %s, which does not exist", positions.Position(comment.Pos()), page)
				}
			}
		}
	})
}

func TestChangelogBeginsWithThisVersion(t *testing.T) {
	t.Chdir(root)
	_, sections, _ := strings.Cut(prose(t, "CHANGELOG.md"), "\n## ")
	if first, _, _ := strings.Cut(sections, "\n"); first != release.Version {
		t.Errorf("the first section of CHANGELOG.md is %q, but the program says %s", first, release.Version)
	}
}

// An operator must find all steps of an upgrade in one place, in the order in which they are due.
func TestEachReleaseBeginsWithAChecklist(t *testing.T) {
	t.Chdir(root)
	parts := regexp.MustCompile(`(?s)^How to upgrade from .*\n\*\*Before the restart\*\*\n.*\n\*\*Before you finalize\*\*\n.*\n\*\*Data and secrets to repair\*\*\n`)
	releases := strings.Split(prose(t, "CHANGELOG.md"), "\n## ")
	for _, text := range releases[1 : len(releases)-1] { // nobody upgrades to the first release
		version, _, _ := strings.Cut(text, "\n")
		sections := strings.Split(text, "\n### ")
		if len(sections) < 2 || !parts.MatchString(sections[1]) {
			t.Errorf("in CHANGELOG.md, release %s must begin with a checklist that has the same three parts as the others", version)
		}
	}
}

// Each test that the page of guarantees names must be a link to the file that defines it.
func TestGuaranteesNameExistingTests(t *testing.T) {
	t.Chdir(root)
	mentions := regexp.MustCompile(`\b(Test[A-Z]\w*)(?:\]\(\.\./([^)]+)\))?`).FindAllStringSubmatch(prose(t, "docs/guarantees.md"), -1)
	if len(mentions) == 0 {
		t.Fatal("the page names no test")
	}
	for _, mention := range mentions {
		name, file := mention[1], mention[2]
		if source, err := os.ReadFile(file); err != nil || !bytes.Contains(source, []byte("\nfunc "+name+"(")) {
			t.Errorf("%s is not defined in the linked file %q", name, file)
		}
	}
}
