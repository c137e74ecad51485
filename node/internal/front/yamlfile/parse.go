// Package yamlfile reads YAML files as people save them, and names the usual mistakes. It never
// changes the spelling of a value: 4.10 does not become 4.1, and 010 does not become 8.
package yamlfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"dormouse/codec/provision"
)

// Parse returns the root node of a YAML file, or nil if it is empty. It refuses a second document.
func Parse(data []byte) (root *yaml.Node, err error) {
	if data, err = io.ReadAll(provision.Decode(bytes.NewReader(data))); err != nil {
		return nil, err
	}
	for decoder := yaml.NewDecoder(bytes.NewReader(data)); ; {
		var document yaml.Node
		switch err := decoder.Decode(&document); {
		case errors.Is(err, io.EOF):
			return root, nil
		case err != nil:
			return nil, errors.Join(err, likelyCause(data))
		case len(document.Content) == 0 || document.Content[0].Tag == "!!null":
		case root != nil:
			return nil, fmt.Errorf("line %d: a second document begins: remove the ---", document.Line)
		default:
			root = document.Content[0]
		}
	}
}

// usualMistakes are the mistakes that the parser's own message does not explain.
var usualMistakes = []struct {
	line   *regexp.Regexp
	advice string
}{
	{regexp.MustCompile(`^ *\t\s*\S`), "is indented with a tab: YAML wants spaces"},
	{regexp.MustCompile("^```"), "is a fence of Markdown: remove it"},
	{regexp.MustCompile(`^\s*/[/*]`), "is a comment that neither JSON nor YAML knows: remove it"},
	{regexp.MustCompile(`^[^#]*\x{A0}`), "has a no-break space: type it again"},
	{regexp.MustCompile(`^[^#"']*: +\*\s*$`), "has a lone *: put it in quotes"},
	{regexp.MustCompile(`^[a-z-]+(:\S| *=)`), "must be key: value, with a space after the colon"},
	{regexp.MustCompile(`^[^#"']*\[[0-9a-fA-F:]*\]:`), "has an IPv6 address: put it in quotes"},
	{regexp.MustCompile(`^[^#"']*[\[,] *:[0-9]`), "has an address in a [list]: put it in quotes"},
	{regexp.MustCompile(`^[^#]*"[^"]*\\`), "has a backslash in double quotes: use single quotes"},
}

// likelyCause searches a file that cannot be parsed for one of the usual mistakes. It returns nil if it
// finds none.
func likelyCause(data []byte) error {
	for i, line := range bytes.Split(data, []byte("\n")) {
		if !utf8.Valid(line) {
			return fmt.Errorf("line %d is not UTF-8: save the file as UTF-8", i+1)
		}
		for _, m := range usualMistakes {
			if m.line.Match(line) {
				return fmt.Errorf("line %d %s", i+1, m.advice)
			}
		}
	}
	return nil
}
