package groups

import (
	"fmt"
	"slices"
	"strings"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

// Find returns the one group that has the text as its ID, its path or its name. A whole path takes precedence over the
// name of a subgroup, and the exact letter case over another.
func (t Tree) Find(text string) (ids.Object, error) {
	id, _ := ids.ParseObject(text)
	if t.Has(id) {
		return id, nil
	}
	found := t.Match(&search.Value{Text: text})
	for _, isBetter := range []func(path string) bool{
		func(path string) bool { return path == text },
		func(path string) bool { return strings.HasSuffix(path, "/"+text) },
	} {
		better := slices.DeleteFunc(slices.Clone(found), func(id ids.Object) bool { return !isBetter(t.Path(id)) })
		if len(better) > 0 {
			found = better
		}
	}
	switch {
	case len(found) == 1:
		return found[0], nil
	case len(found) == 0 && id != 0:
		return 0, NoGroup(text)
	case len(found) == 0:
		return 0, api.Refuse(api.ErrNotFound, "There is no group %.100q.", text)
	}
	describe := func(id ids.Object) string { return fmt.Sprintf("%s (ID %s)", t.Path(id), id) }
	return 0, api.Refuse(api.ErrUnprocessable, "%d groups match %.100q, such as %s and %s. Specify the full path or the ID.",
		len(found), text, describe(found[0]), describe(found[1]))
}
