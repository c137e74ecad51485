package yamlfile

import (
	"fmt"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// LineError is an error that concerns one line of a file. Its message names the line too.
type LineError struct {
	Line int
	error
}

// ErrorAt returns a LineError whose message consists of "line N" and the formatted text.
func ErrorAt(line int, format string, args ...any) error {
	return LineError{line, fmt.Errorf("line %d%w", line, fmt.Errorf(format, args...))}
}

// Lines maps the path of each field and list item of a file, such as levels[0].severity, to its line. The map is
// empty if the file is not valid.
func Lines(data []byte) map[string]int {
	lines := map[string]int{}
	var visit func(n *yaml.Node, path string, line int)
	visit = func(n *yaml.Node, path string, line int) {
		lines[strings.TrimPrefix(path, ".")] = line
		for i, child := range n.Content {
			if n.Kind != yaml.MappingNode {
				visit(child, path+"["+strconv.Itoa(i)+"]", child.Line)
			} else if i%2 == 0 {
				visit(n.Content[i+1], path+"."+child.Value, child.Line)
			}
		}
	}
	if root, _ := Parse(data); root != nil {
		visit(root, "", root.Line)
	}
	return lines
}
