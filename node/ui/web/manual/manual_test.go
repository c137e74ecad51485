package manual

import (
	"cmp"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"
)

// Every page has a title and only what the content security policy allows. Every link leads to a
// page, and to a heading if it names one.
func TestEveryPage(t *testing.T) {
	if len(pages()) < 100 {
		t.Fatalf("only %d pages are embedded", len(pages()))
	}
	links := regexp.MustCompile(`<a href="([^"]*)"`)
	images := regexp.MustCompile(`<img src="([^"]*)" alt="([^"]*)"`)
	forbidden := regexp.MustCompile(`<(script|style)|<[^>]* style=|[^\n]<!-- raw HTML| id="(main|find|hits|live|unreached|contents)"`)
	for name := range pages() {
		page := Find(name)
		if found := forbidden.FindString(page.HTML); found != "" || page.Title == "" {
			t.Errorf("%s has the title %q, and %q", name, page.Title, found)
		}
		for _, image := range images.FindAllStringSubmatch(page.HTML, -1) {
			answer := httptest.NewRecorder()
			ServeImage(answer, httptest.NewRequest(http.MethodGet, image[1], nil))
			if answer.Code != http.StatusOK || !strings.HasPrefix(answer.Header().Get("Content-Type"), "image/") || image[2] == "" {
				t.Errorf("%s shows %s with the description %q: %d %v", name, image[1], image[2], answer.Code, answer.Header())
			}
		}
		for _, link := range links.FindAllStringSubmatch(page.HTML, -1) {
			to, err := url.Parse(link[1])
			if err == nil && to.IsAbs() {
				continue
			}
			target := page
			if err == nil && to.Path != "" {
				target = Find(cmp.Or(strings.TrimPrefix(strings.TrimPrefix(to.Path, Root), "/"), Index))
			}
			if err != nil || target == nil || to.Path != "" && !strings.HasPrefix(to.Path, Root) || to.Fragment != "" && !strings.Contains(target.HTML, ` id="`+to.Fragment+`"`) {
				t.Errorf("%s links to %s, which does not exist", name, link[1])
			}
		}
	}
}

func TestRender(t *testing.T) {
	page := render("formats/x.md", []byte("# A `b`\n## Why? `c`\n## Why? `c`\n[a](../api.md#lists) [b](../README.md) [the *code*](../../node/x.go) <b>\n\n| | n |\n|---|--:|\n| `<table>` | 1 |\n\n`--seal-key-file <a-b>`\n```sh\nx -n 1\n```\n"))
	for _, want := range []string{
		`<a href="/ui/help/api#lists">a</a> <a href="/ui/help">b</a> the <em>code</em> (see <code>node/x.go</code> in the source code of dormouse, not on this server) <!-- raw`,
		`<div class="scroll" tabindex="0"><table>`, `<code>&lt;table&gt;</code>`, `<td align="right">1</td>`,
		`<code><span>--seal-key-file</span> &lt;<span>a-b</span>&gt;</code>`, `<code class="language-sh">x <span>-n</span> 1`,
	} {
		if !strings.Contains(page.HTML, want) {
			t.Errorf("%s is not in\n%s", want, page.HTML)
		}
	}
	if page.Title != "A b" || len(page.Headings) != 2 || page.Headings[1] != (Heading{"Why? c", "why-c-1"}) {
		t.Errorf("%q, %v", page.Title, page.Headings)
	}
}

func TestImagesAreKeptAndHTMLIsOmitted(t *testing.T) {
	page := render("concepts/x.md", []byte("# X\n\n![A map](../images/map.svg)\n\n<a id=\"a\" onclick=\"b\"></a>\n"))
	want := `<img src="/ui/help/images/map.svg" alt="A map">`
	if !strings.Contains(page.HTML, want) {
		t.Errorf("%s is not in\n%s", want, page.HTML)
	}
	if strings.Contains(page.HTML, "onclick") {
		t.Errorf("HTML is passed through:\n%s", page.HTML)
	}
}

func TestOnlyImagesAreServed(t *testing.T) {
	for _, name := range []string{"", "missing.png", "../README.md"} {
		answer := httptest.NewRecorder()
		ServeImage(answer, httptest.NewRequest(http.MethodGet, ImageRoot+name, nil))
		if answer.Code != http.StatusNotFound {
			t.Errorf("%q: %d", name, answer.Code)
		}
	}
}
