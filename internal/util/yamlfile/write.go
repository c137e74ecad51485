package yamlfile

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Format is the inverse of ReadObject. At each level, the keys in the list first come first, in that order. The
// other keys are sorted, and numbers among them by their value.
func Format(object map[string]any, first []string) []byte {
	var out bytes.Buffer
	encoder := yaml.NewEncoder(&out)
	encoder.SetIndent(2)
	_ = encoder.Encode(newNode(object, first)) // the nodes are valid, and a buffer accepts everything
	_ = encoder.Close()
	return out.Bytes()
}

var (
	wholeNumber = regexp.MustCompile(`^(0|[1-9][0-9]*)$`)
	// plainLines matches the texts that are safe to write as a block, such as certificates.
	plainLines = regexp.MustCompile(`^([!-~]([ -~]*[!-~])?\n)+$`)
)

func newNode(value any, first []string) *yaml.Node {
	n := &yaml.Node{Kind: yaml.ScalarNode}
	switch value := value.(type) {
	case map[string]any:
		n.Kind = yaml.MappingNode
		for _, key := range sortKeys(value, first) {
			name := newNode(key, nil)
			if wholeNumber.MatchString(key) {
				name.Tag = ""
			}
			n.Content = append(n.Content, name, newNode(value[key], first))
		}
	case []any:
		n.Kind = yaml.SequenceNode
		for _, item := range value {
			n.Content = append(n.Content, newNode(item, first))
		}
	case string:
		n.Tag = "!!str"
		n.Value = strings.ToValidUTF8(value, "\ufffd")
		if strings.ContainsAny(value, "\n\u0085\u2028\u2029“”„‘’") && !plainLines.MatchString(value) {
			n.Style = yaml.DoubleQuotedStyle
		}
	default:
		text, _ := json.Marshal(value) // a number, a Boolean or nil
		n.Value = string(text)
	}
	return n
}

func sortKeys(object map[string]any, first []string) []string {
	rank := func(key string) int {
		if i := slices.Index(first, key); i >= 0 {
			return i - len(first)
		}
		number, _ := strconv.ParseUint(key, 10, 31) // 0 for other keys
		return int(number)
	}
	return slices.SortedFunc(maps.Keys(object), func(a, b string) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), strings.Compare(a, b))
	})
}
