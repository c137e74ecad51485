// Package manual renders the pages of the embedded manual as HTML that needs no inline style and no
// script. Images, and links between pages and to headings, work as they do in the repository. A link to a file
// outside the manual becomes text that names the file.
package manual

import (
	"bytes"
	"html"
	"io/fs"
	"path"
	"regexp"
	"strconv"
	"strings"
	"sync"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/parser"
	"github.com/yuin/goldmark/text"

	"dormouse/docs"
)

// Root is the URL path of the manual's first page, and the prefix of the paths of all other pages.
const Root = "/ui/help"

// Index is the name of the manual's first page.
const Index = "README"

// Page is a page of the manual, rendered as HTML.
type Page struct {
	Title    string
	HTML     string    // includes the title as an h1 element
	Headings []Heading // the second-level headings
}

// Heading is an entry of a page's table of contents.
type Heading struct{ Text, Anchor string }

// pages returns a map from each page's name to a function that renders the page on first use. A page's
// name is its file path without ".md".
var pages = sync.OnceValue(func() map[string]func() *Page {
	all := map[string]func() *Page{}
	for _, pattern := range []string{"*.md", "*/*.md"} {
		files, _ := fs.Glob(docs.Files, pattern) // cannot fail: the patterns are valid
		for _, file := range files {
			all[strings.TrimSuffix(file, ".md")] = sync.OnceValue(func() *Page {
				source, _ := docs.Files.ReadFile(file) // cannot fail: the file is embedded
				return render(file, source)
			})
		}
	}
	return all
})

// Find returns the rendered manual page with the given name, such as "formats/batch", or nil if there
// is no such page.
func Find(name string) *Page {
	if page := pages()[name]; page != nil {
		return page()
	}
	return nil
}

// Address returns the URL path of the named manual page. The name may end with an anchor.
func Address(name string) string {
	if rest, is := strings.CutPrefix(name, Index); is {
		return Root + rest
	}
	return Root + "/" + name
}

var markdown = goldmark.New(
	goldmark.WithExtensions(extension.NewTable(extension.WithTableCellAlignMethod(extension.TableCellAlignAttribute))),
	goldmark.WithParserOptions(parser.WithAutoHeadingID()),
)

// scrollable rewrites rendered HTML so that wide tables and code blocks scroll independently, including by
// keyboard. It also turns empty header cells into data cells. Plain string replacement is safe, because the
// Markdown renderer escapes all text, so only tags that it generated can match.
var scrollable = strings.NewReplacer(
	"<table>", `<div class="scroll" tabindex="0"><table>`, "</table>", "</table></div>", "<pre>", `<pre tabindex="0">`, "<th></th>", "<td></td>",
)

// render converts the Markdown source of a manual file to an HTML page.
func render(file string, source []byte) *Page {
	page := &Page{}
	root := markdown.Parser().Parse(text.NewReader(source), parser.WithContext(parser.NewContext(parser.WithIDs(anchors{}))))
	var links []*ast.Link
	_ = ast.Walk(root, func(n ast.Node, entering bool) (ast.WalkStatus, error) { // the function returns no error
		if !entering {
			return ast.WalkContinue, nil
		}
		switch n := n.(type) {
		case *ast.Link:
			links = append(links, n)
		case *ast.Image:
			n.Destination = []byte(path.Join(Root, path.Dir(file), string(n.Destination)))
		case *ast.Heading:
			page.addHeading(n, source)
		}
		return ast.WalkContinue, nil
	})
	for _, link := range links {
		rewriteLink(link, file, source)
	}
	var b bytes.Buffer
	_ = markdown.Renderer().Render(&b, source, root) // writing to memory cannot fail
	page.HTML = codeElement.ReplaceAllStringFunc(scrollable.Replace(b.String()), keepWordsWhole)
	return page
}

// addHeading records a heading of the first level as the page's title, and a heading of the second
// level in its table of contents.
func (p *Page) addHeading(h *ast.Heading, source []byte) {
	switch h.Level {
	case 1:
		p.Title = plainText(h, source)
	case 2:
		id, _ := h.AttributeString("id")
		anchor, _ := id.([]byte)
		p.Headings = append(p.Headings, Heading{plainText(h, source), string(anchor)})
	}
}

var (
	codeElement = regexp.MustCompile(`(?s)<code[ >].*?</code>`)
	hyphenated  = regexp.MustCompile(`[\w-]*-\w+`)
)

// maxWholeWord is the length of the longest word that fits on one line of a phone's screen.
const maxWholeWord = 32

// keepWordsWhole wraps each hyphenated word in a code element in a span, inside which the style sheet
// prevents line breaks. Otherwise browsers would break command-line flags at their hyphens.
func keepWordsWhole(element string) string {
	tag, code, _ := strings.Cut(element, ">")
	return tag + ">" + hyphenated.ReplaceAllStringFunc(code, func(word string) string {
		if len(word) > maxWholeWord {
			return word
		}
		return "<span>" + word + "</span>"
	})
}

// rewriteLink changes a relative link in a manual file to the URL of the target page. If the target is
// not a manual page, it replaces the link with the link's text and a note that refers to the source
// code.
func rewriteLink(link *ast.Link, file string, source []byte) {
	target, anchor, hasAnchor := strings.Cut(string(link.Destination), "#")
	if target == "" || strings.Contains(target, ":") {
		return
	}
	target = path.Join("docs", path.Dir(file), target)
	name, inManual := strings.CutPrefix(strings.TrimSuffix(target, ".md"), "docs/")
	if _, err := fs.Stat(docs.Files, name+".md"); inManual && err == nil {
		if hasAnchor {
			name += "#" + anchor
		}
		link.Destination = []byte(Address(name))
		return
	}
	where := " (a file in the source code of dormouse, not on this server)"
	if plainText(link, source) != target {
		where = " (see <code>" + html.EscapeString(target) + "</code> in the source code of dormouse, not on this server)"
	}
	parent := link.Parent()
	for link.HasChildren() {
		parent.InsertBefore(parent, link, link.FirstChild())
	}
	note := ast.NewString([]byte(where))
	note.SetCode(true) // makes goldmark write the text without escaping
	parent.ReplaceChild(parent, link, note)
}

// plainText returns the text of a Markdown node and its descendants, without markup.
func plainText(n ast.Node, source []byte) (plain string) {
	if t, is := n.(*ast.Text); is {
		return string(t.Value(source))
	}
	for child := n.FirstChild(); child != nil; child = child.NextSibling() {
		plain += plainText(child, source)
	}
	return plain
}

// anchors generates the same heading IDs as GitHub. It counts the uses of each ID in order to number
// duplicates.
type anchors map[string]int

var notInAnchor = regexp.MustCompile(`[^\pL\pN_ -]`)

// Generate implements parser.IDs.
func (used anchors) Generate(heading []byte, _ ast.NodeKind) []byte {
	id := strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(string(heading)), ""), " ", "-")
	used[id]++
	if used[id] > 1 {
		id += "-" + strconv.Itoa(used[id]-1)
	}
	return []byte(id)
}

// Put implements parser.IDs.
func (used anchors) Put(id []byte) { used[string(id)]++ }
