// Package yamlfile parses hand-written YAML and JSON files.
// It never changes the spelling of a value: 4.10 does not become 4.1, and 010 does not become 8.
package yamlfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"

	"go.yaml.in/yaml/v3"

	"dormouse/codec/textfile"
)

// Parse returns the root node of a YAML file, or nil if the file is empty. It returns an error if the
// file contains more than one document.
func Parse(data []byte) (*yaml.Node, error) {
	text, err := decode(data)
	if err != nil {
		return nil, err
	}
	return parseText(text)
}

// decode returns the text of a file that is within MaxSize.
func decode(data []byte) ([]byte, error) {
	if len(data) > MaxSize {
		return nil, ErrTooLarge
	}
	text, err := textfile.Decode(data)
	if invalid, is := errors.AsType[*textfile.Error](err); is {
		return nil, LineError{invalid.Line, err}
	}
	return text, err
}

func parseText(text []byte) (*yaml.Node, error) {
	root, err := onlyDocument(text)
	if root == nil || !bytes.Contains(text, []byte("!")) {
		return root, err
	}
	var lines [][]rune
	for _, line := range lineBreak.Split(string(text), -1) {
		lines = append(lines, []rune(line))
	}
	return root, checkBareTags(root, lines)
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

func onlyDocument(data []byte) (root *yaml.Node, _ error) {
	for decoder := yaml.NewDecoder(bytes.NewReader(data)); ; {
		var document yaml.Node
		switch err := decoder.Decode(&document); {
		case errors.Is(err, io.EOF):
			return root, nil
		case err != nil:
			return nil, withLine(err)
		case len(document.Content) == 0 || document.Content[0].Tag == "!!null":
		case root != nil:
			return nil, ErrorAt(document.Line, ": the file must contain only one YAML document; remove the ---")
		default:
			root = document.Content[0]
		}
	}
}

// withLine returns an error of the YAML library as a LineError, if its message names a line.
func withLine(err error) error {
	var line int
	_, notNamed := fmt.Sscanf(err.Error(), "yaml: line %d:", &line)
	if notNamed != nil {
		return err
	}
	return LineError{line, err}
}
