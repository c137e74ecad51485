package yamlfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// ReadObject parses a file that contains one object. The file is read as JSON if it is valid
// JSON, some of whose escapes the YAML library rejects, and otherwise as YAML. The resulting values are maps, slices, strings, booleans, json.Numbers
// and nil. In YAML, the value of a key in textKeys is a string even if it looks like a number. A
// duplicate key is an error.
func ReadObject(data []byte, textKeys ...string) (map[string]any, error) {
	data, err := decode(data)
	if err != nil {
		return nil, err
	}
	var value any
	if json.Valid(data) {
		value, err = readJSON(data)
	} else {
		value, err = readYAML(data, textKeys)
	}
	object, isObject := value.(map[string]any)
	if err == nil && !isObject {
		err = errors.New("the file must contain an object, either as {…} or as lines of key: value")
	}
	return object, err
}

func readYAML(data []byte, textKeys []string) (any, error) {
	root, err := parseText(data)
	if err != nil || root == nil {
		return nil, err
	}
	return convertNode(root, false, textKeys)
}

// convertNode converts a YAML node to the equivalent JSON value. isText is true if the node's key is in
// textKeys, so that its scalars must remain strings.
func convertNode(n *yaml.Node, isText bool, textKeys []string) (_ any, err error) {
	switch {
	case n.Kind == yaml.AliasNode || n.Anchor != "" || n.Style&yaml.TaggedStyle != 0 && n.Tag != "!!str":
		return nil, ErrorAt(n.Line, ": a value that begins with *, & or ! must be in quotes")
	case n.Kind == yaml.ScalarNode:
		return convertScalar(n, isText)
	case n.Kind == yaml.SequenceNode:
		items := make([]any, len(n.Content))
		for i, item := range n.Content {
			if items[i], err = convertNode(item, isText, textKeys); err != nil {
				return nil, err
			}
		}
		return items, nil
	}
	members := map[string]any{}
	for pair := range slices.Chunk(n.Content, 2) {
		key := pair[0].Value
		if _, twice := members[key]; twice {
			return nil, ErrorAt(pair[0].Line, ": duplicate key %.40q", key)
		}
		if members[key], err = convertNode(pair[1], slices.Contains(textKeys, key), textKeys); err != nil {
			return nil, err
		}
	}
	return members, nil
}

// convertScalar converts a YAML scalar to a JSON value. Only text that is a valid JSON number becomes a
// number. Values such as 010 and 0x10 remain strings, which the caller can reject where it needs a
// number.
func convertScalar(n *yaml.Node, isText bool) (any, error) {
	switch {
	case n.Style == 0 && strings.IndexAny(n.Value, "“”„‘’") == 0:
		return nil, ErrorAt(n.Line, `: the value is in typographic quotes; use " or ' instead`)
	case n.Tag == "!!null":
		return nil, nil
	case isText:
	case n.Tag == "!!bool":
		return strings.EqualFold(n.Value, "true"), nil
	case (n.Tag == "!!int" || n.Tag == "!!float") && json.Valid([]byte(n.Value)):
		return json.Number(n.Value), nil
	}
	return n.Value, nil
}

// readJSON parses a valid JSON document. The error for a duplicate key includes the line number.
func readJSON(data []byte) (any, error) {
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()
	value, err := decodeValue(decoder)
	if err != nil {
		return nil, ErrorAt(1+bytes.Count(data[:decoder.InputOffset()], []byte("\n")), ": %w", err)
	}
	return value, nil
}

// decodeValue decodes the next value from d, whose input must be valid JSON. Unlike
// json.Decoder.Decode, it rejects duplicate keys.
func decodeValue(d *json.Decoder) (any, error) {
	first, err := d.Token()
	if _, opens := first.(json.Delim); !opens {
		return first, err
	}
	isObject := first == json.Delim('{')
	members := map[string]any{}
	items := []any{}
	for d.More() {
		var key string
		if isObject {
			token, _ := d.Token() // the JSON is valid
			key, _ = token.(string)
			if _, twice := members[key]; twice {
				return nil, fmt.Errorf("duplicate key %.40q", key)
			}
		}
		value, err := decodeValue(d)
		if err != nil {
			return nil, err
		}
		members[key] = value
		items = append(items, value)
	}
	_, err = d.Token()
	if isObject {
		return members, err
	}
	return items, err
}
