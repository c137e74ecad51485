package decoder

import (
	"encoding/json"
	"strconv"
	"strings"
)

// A tuple is an item of a list that is itself an array, such as the pair [time, value]. The output settings mark the
// items of a list as tuples by giving a position, counted from 0, as the list's time field.

// hasTuples reports whether the time field of a list's items is a position.
func (o *Output) hasTuples(scope string) bool {
	return scope != "" && isPosition(strings.TrimPrefix(o.times[scope], scope+"."))
}

func isPosition(field string) bool {
	_, err := strconv.ParseUint(field, 10, 16)
	return err == nil
}

// splitItem returns the elements of a tuple as fields, and any other item as it is. The first value of a tuple keeps
// the item's name, such as "totals[]". The other elements are named by their position, such as "totals[].0".
func (o *Output) splitItem(item leaf) []leaf {
	if item.raw[0] != '[' || !o.hasTuples(item.name) {
		return []leaf{item}
	}
	var elements []json.RawMessage
	_ = json.Unmarshal(item.raw, &elements) // cannot fail, because item.raw is an array
	parts := make([]leaf, len(elements))
	hasValue := false
	for i, raw := range elements {
		name := join(item.name, strconv.Itoa(i))
		if !hasValue && name != o.times[item.name] && name != o.labels[item.name] {
			name = item.name
			hasValue = true
		}
		parts[i] = leaf{name: name, raw: raw, depth: item.depth + 1}
	}
	return parts
}
