package repotest

import (
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"dormouse/internal/testkit/suite"
)

var (
	listNumber    = regexp.MustCompile(`(?i)\b(platform|issue|fault) #?\d+\b`)
	sectionNumber = regexp.MustCompile(`(?i)(§ ?|\bsections? )\d+(\.\d+)*`)
	publicSource  = regexp.MustCompile(`\b(RFC|OMA|LwM2M|Core|Transport|OpenID|ECMA)\b|\.md\b`)
)

// findBlindCitation returns a number in a comment that a reader cannot look up, or "". That is
// an item of an unnamed list, or a section of a document that the comment does not name.
func findBlindCitation(comment string) string {
	comment = strings.Join(strings.Fields(comment), " ")
	if item := listNumber.FindString(comment); item != "" || publicSource.MatchString(comment) {
		return item
	}
	return sectionNumber.FindString(comment)
}

// Comments cite OMA, an RFC or a page of docs, or they state the fact. Files of the first
// release are left as they are, also if they have moved.
func TestCitationsCanBeLookedUp(t *testing.T) {
	suite.Integration(t)
	t.Chdir(root)
	listing, err := exec.Command(".ci/lint", "--list").Output()
	if err != nil {
		t.Fatal(err)
	}
	if !strings.HasSuffix(string(listing), ".go\n") {
		t.Skip(string(listing)) // the clone lacks the first release
	}
	added := strings.Fields(string(listing))
	each(t, func(s source) {
		if !slices.Contains(added, s.path) {
			return
		}
		for _, group := range s.file.Comments {
			if citation := findBlindCitation(group.Text()); citation != "" {
				t.Errorf("%s: %q cannot be looked up: cite OMA or an RFC, or state the fact", positions.Position(group.Pos()), citation)
			}
		}
	})
}

func TestFindBlindCitation(t *testing.T) {
	for comment, want := range map[string]string{
		"it is cancelled (platform 10).":          "platform 10",
		"as RFC 7252 and platform\n10 allow":      "platform 10",
		"bounds the queue (§18).":                 "§18",
		"both sides hash it (section 4.2.6).":     "section 4.2.6",
		"both hash it (RFC 6347 section 4.2.6).":  "",
		"the alphabet of RFC 4648 §5":             "",
		"the platform answers 404, default 10 ms": "",
	} {
		if got := findBlindCitation(comment); got != want {
			t.Errorf("%q: found %q, want %q", comment, got, want)
		}
	}
}
