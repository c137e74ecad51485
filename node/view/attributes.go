package view

import (
	"slices"
	"strings"

	"dormouse/internal/domain/attributes"
	"dormouse/internal/domain/search"
)

// AttributeColumn returns the column that shows the attribute with the given valid name.
func AttributeColumn(name string) Column {
	return Column{Name: attributes.Prefix + name, Title: AttributeTitle(name), Order: search.ByAttribute, Attribute: name}
}

// AttributeTitle returns the label under which pages show the attribute with the given valid name.
func AttributeTitle(name string) string { return strings.ToUpper(name[:1]) + name[1:] }

func (list Columns) countAttributes() (n int) {
	for _, c := range list {
		if c.Order == search.ByAttribute {
			n++
		}
	}
	return n
}

// withFilteredAttributes returns the list extended by a column for each attribute that the search names in a term.
func (list Columns) withFilteredAttributes(s *search.Search) Columns {
	for _, w := range s.Words {
		if w.Attribute == "" || list.countAttributes() >= attributes.MaxCount {
			continue
		}
		if c := AttributeColumn(w.Attribute); !slices.Contains(list, c) {
			list = append(slices.Clone(list), c)
		}
	}
	return list
}
