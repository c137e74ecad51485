package scenario

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// lineError is a mistake in the file, and where it is.
type lineError struct {
	line int
	err  error
}

func (e lineError) Error() string { return fmt.Sprintf("line %d: %v", e.line, e.err) }

// at gives an error the line and key of a node, unless it has a line already.
func at(n *yaml.Node, key string, err error) error {
	if err == nil || errors.As(err, new(lineError)) {
		return err
	}
	return lineError{n.Line, fmt.Errorf("%s: %w", key, err)}
}

// document parses a file with exactly one YAML document.
func document(text []byte) (root *yaml.Node, err error) {
	for decoder := yaml.NewDecoder(bytes.NewReader(text)); ; {
		var doc yaml.Node
		switch err := decoder.Decode(&doc); {
		case err == io.EOF && root == nil:
			return nil, errors.New("the file is empty: a scenario must have groups and phases")
		case err == io.EOF:
			return root, nil
		case err != nil:
			return nil, explain(text, err)
		case doc.Content[0].Tag == "!!null":
		case root != nil:
			return nil, lineError{doc.Line, errors.New("a second YAML document begins here, but a file must contain only one scenario")}
		default:
			root = doc.Content[0]
		}
	}
}

// explain adds the likely cause to a syntax error: what comes along with pasted text.
func explain(text []byte, err error) error {
	for i, line := range strings.Split(string(text), "\n") {
		line = strings.TrimLeft(line, " ")
		switch {
		case strings.HasPrefix(line, "\t"):
			return fmt.Errorf("%w (line %d: indent with spaces, not tabs)", err, i+1)
		case strings.HasPrefix(line, "```"):
			return fmt.Errorf("%w (line %d: remove the Markdown fence)", err, i+1)
		case strings.Contains(line, "\u00a0"):
			return fmt.Errorf("%w (line %d: replace the non-breaking space with a normal space)", err, i+1)
		}
	}
	return err
}

// field is a key of a mapping, and what reads its value.
type field struct {
	key  string
	read func(*yaml.Node) error
}

// mapping reads the fields in the order given, whatever the order in the file.
// It returns the keys that the file has, and refuses unknown ones.
func mapping(n *yaml.Node, fields []field) (given map[string]bool, err error) {
	var keys []string
	for _, f := range fields {
		keys = append(keys, f.key)
	}
	if n.Kind != yaml.MappingNode {
		return nil, fmt.Errorf("must consist of \"key: value\" lines; the valid keys are %s", strings.Join(keys, ", "))
	}
	var values map[string]yaml.Node
	if err := n.Decode(&values); err != nil {
		return nil, err
	}
	given = map[string]bool{}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		given[key] = true
		if !slices.Contains(keys, key) {
			return nil, lineError{values[key].Line, fmt.Errorf("unknown key %q: the valid keys are %s", key, strings.Join(keys, ", "))}
		}
	}
	for _, f := range fields {
		if value, ok := values[f.key]; ok {
			if err := f.read(resolve(&value)); err != nil {
				return nil, at(&value, f.key, err)
			}
		}
	}
	return given, nil
}

func resolve(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}

// list is a field with a sequence.
func list(key string, read func(*yaml.Node) error) field {
	return field{key, func(n *yaml.Node) error {
		if n.Kind != yaml.SequenceNode || len(n.Content) > maxItems {
			return fmt.Errorf("must be a list of at most %d items, each starting with \"- \"", maxItems)
		}
		for _, item := range n.Content {
			if err := read(resolve(item)); err != nil {
				return at(item, key, err)
			}
		}
		return nil
	}}
}

// value is a field with a scalar. It parses the text as it was typed, so YAML's
// own guesses (010 is 8, 1.0 is 1) play no part.
func value[T any](key string, to *T, parse func(string) (T, error)) field {
	return field{key, func(n *yaml.Node) (err error) {
		if n.Kind != yaml.ScalarNode {
			return errors.New("must be a single value")
		}
		*to, err = parse(strings.TrimSpace(n.Value))
		return err
	}}
}
