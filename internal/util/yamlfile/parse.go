// Package yamlfile parses hand-written YAML files, and explains common mistakes in its error messages.
// It never changes the spelling of a value: 4.10 does not become 4.1, and 010 does not become 8.
package yamlfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"sort"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"dormouse/internal/util/usertext"
)

// Parse returns the root node of a YAML file, or nil if the file is empty. It returns an error if the
// file contains more than one document.
func Parse(data []byte) (root *yaml.Node, err error) {
	if len(data) > MaxSize {
		return nil, ErrTooLarge
	}
	if data, err = io.ReadAll(usertext.Decode(bytes.NewReader(data))); err != nil {
		return nil, err
	}
	root, err = parseUTF8(data)
	if _, hasLine := errors.AsType[LineError](err); err != nil && !hasLine {
		err = explainSyntax(err, data)
	}
	if root != nil && bytes.Contains(data, []byte("!")) {
		var lines [][]rune
		for _, line := range lineBreak.Split(strings.TrimPrefix(string(data), "\ufeff"), -1) {
			lines = append(lines, []rune(line))
		}
		err = checkBareTags(root, lines)
	}
	return root, err
}

// MaxSize limits a file, because parsing it can take more than a hundred times its size in memory.
const MaxSize = 1 << 20

// ErrTooLarge rejects a file of more than MaxSize bytes.
var ErrTooLarge = errors.New("the file is larger than the limit of 1 MiB")

var lineBreak = regexp.MustCompile("\r\n|[\r\n\u0085\u2028\u2029]")

// checkBareTags rejects a value such as "! group:North". YAML takes the mark for a tag, of which the library leaves no trace.
func checkBareTags(n *yaml.Node, lines [][]rune) error {
	isInFile := n.Line <= len(lines) && n.Column <= len(lines[n.Line-1])
	if n.Kind == yaml.ScalarNode && n.Style&yaml.TaggedStyle == 0 && isInFile && lines[n.Line-1][n.Column-1] == '!' {
		return ErrorAt(n.Line, ": a value that begins with ! must be in quotes; to negate a term of a filter, write -group:North")
	}
	for _, child := range n.Content {
		if err := checkBareTags(child, lines); err != nil {
			return err
		}
	}
	return nil
}

func parseUTF8(data []byte) (root *yaml.Node, _ error) {
	for decoder := yaml.NewDecoder(bytes.NewReader(data)); ; {
		var document yaml.Node
		switch err := decoder.Decode(&document); {
		case errors.Is(err, io.EOF):
			return root, nil
		case err != nil:
			return nil, err
		case len(document.Content) == 0 || document.Content[0].Tag == "!!null":
		case root != nil:
			return nil, ErrorAt(document.Line, ": the file must contain only one YAML document; remove the ---")
		default:
			root = document.Content[0]
		}
	}
}

// libraryPrefix matches the beginning of the YAML library's messages.
var libraryPrefix = regexp.MustCompile(`^yaml: (line \d+: )?`)

// explainSyntax adds the line and the likely cause to an error of the YAML library. The library often names the start
// of the enclosing block, so the line is instead the last one that is needed to cause the same error.
func explainSyntax(err error, data []byte) error {
	lines := bytes.SplitAfter(data, []byte("\n"))
	line := sort.Search(len(lines), func(n int) bool {
		_, ofPart := parseUTF8(bytes.Join(lines[:n], nil))
		return ofPart != nil && ofPart.Error() == err.Error()
	})
	cause := likelyCause(data)
	if at, found := errors.AsType[LineError](cause); found && at.Line == line-1 { // it shows only in the next line
		line = at.Line
	}
	return errors.Join(LineError{line, fmt.Errorf("yaml: line %d: %s", line, libraryPrefix.ReplaceAllString(err.Error(), ""))}, cause)
}

// usualMistakes lists patterns for common mistakes that the YAML parser's own messages do not explain,
// with advice for each.
var usualMistakes = []struct {
	line   *regexp.Regexp
	advice string
}{
	{regexp.MustCompile(`^ *\t\s*\S`), "is indented with a tab; YAML requires spaces"},
	{regexp.MustCompile("^```"), "is a Markdown code fence; remove it"},
	{regexp.MustCompile(`^\s*/[/*]`), "is a // or /* comment, which neither JSON nor YAML allows; remove it"},
	{regexp.MustCompile(`^[^#]*\x{A0}`), "contains a non-breaking space; replace it with a normal space"},
	{regexp.MustCompile(`^[^#"']*: +\*\s*$`), "has an unquoted *; put it in quotes"},
	{regexp.MustCompile(`^[^#]*: *[{\[]([^#"']|"[^"]*"|'[^']*')*\$\{`), "has an unquoted ${…} within braces or brackets; put the value in quotes"},
	{regexp.MustCompile(`^[^#"']*: +\{\w+\} *[^\s#]`), "has a text that begins with a brace; put it in quotes"},
	{regexp.MustCompile(`^[a-z-]+(:\S| *=)`), "must be key: value, with a space after the colon"},
	{regexp.MustCompile(`^[^#"']*\[[0-9a-fA-F:]*\]:`), "has an unquoted IPv6 address; put it in quotes"},
	{regexp.MustCompile(`^[^#"']*[\[,] *:[0-9]`), "has an unquoted address in a [list]; put it in quotes"},
	{regexp.MustCompile(`^[^#]*"[^"]*\\`), "has a backslash in double quotes; use single quotes"},
}

// likelyCause searches a file that could not be parsed for a common mistake, and returns an error with
// the line number and advice. It returns nil if it finds no such mistake.
func likelyCause(data []byte) error {
	for i, line := range bytes.Split(data, []byte("\n")) {
		if !utf8.Valid(line) {
			return ErrorAt(i+1, " is not valid UTF-8; save the file as UTF-8")
		}
		for _, m := range usualMistakes {
			if m.line.Match(line) {
				return ErrorAt(i+1, " %s", m.advice)
			}
		}
	}
	return nil
}
