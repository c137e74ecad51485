package config

import (
	"errors"
	"strings"

	"go.yaml.in/yaml/v3"
)

// resolved returns the node that an alias (*name) refers to, or else n itself.
func resolved(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}

// fromYAML converts a setting's value from the YAML configuration file to the form that its command-line flag
// accepts. The Booleans "true", "yes" and "on" are equivalent, because tools that write YAML 1.1 substitute
// one for another.
func (s *setting) fromYAML(text string) (string, error) {
	if s.secret != nil {
		return text, nil
	}
	text = strings.TrimSpace(text)
	if strings.IndexAny(text, "“”„‘’") == 0 {
		return "", errors.New(`the value is enclosed in typographic quotes: use straight quotes (" or ') instead`)
	}
	boolean := s.form == ""
	switch strings.ToLower(text) {
	case "true", "yes", on:
		if boolean || s.hasChoice(on) {
			return "true", nil
		}
	case "false", "no", off:
		if boolean {
			return "false", nil
		}
		if s.acceptsOff() {
			return off, nil
		}
	}
	return text, nil
}
