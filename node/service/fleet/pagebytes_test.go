package fleet

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/api"
)

// checkCutPages reads a list of ten items of 10 kB each, in pages that are limited by their
// bytes.
func checkCutPages[T any](t *testing.T, what string, read func(api.Page) (api.List[T], error), id func(T) string) {
	t.Helper()
	whole, err := read(api.Page{Size: 100})
	noFault(t, err)
	for _, total := range []bool{false, true} {
		var got []T
		for p := (api.Page{Size: 100, MaxBytes: 25_000, Total: total}); ; {
			list, err := read(p)
			noFault(t, err)
			if got = append(got, list.Items...); len(list.Items) == 10 || list.Cut != (list.Cursor != "") || total && list.Total != 10 {
				t.Errorf("%s: %d of %d items, cut %v, cursor %q", what, len(list.Items), list.Total, list.Cut, list.Cursor)
			}
			if p.Cursor = list.Cursor; p.Cursor == "" {
				break
			}
		}
		if len(got) != 10 || !slices.EqualFunc(got, whole.Items, func(a, b T) bool { return id(a) == id(b) }) {
			t.Errorf("%s: the pages have %d items, the list %d", what, len(got), len(whole.Items))
		}
	}
}

func TestPagesEndAtTheirBytes(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		ctx, group := t.Context(), thing(t, n.Fleet, "group")
		note := platform.Fragments{{Name: "note", Raw: []byte(`"` + strings.Repeat("x", 10_000) + `"`)}}
		for i := range 10 {
			child := n.device(fmt.Sprint("child ", i), nil).Object()
			_, err := n.UpdateObject(ctx, child, platform.ObjectChange{Fragments: note})
			noFault(t, err)
			noFault(t, n.AddChild(ctx, group, platform.ChildAssets, child))
			_, err = n.CreateOperation(ctx, platform.NewOperation{Device: child, Text: "read /3", Fragments: note}, api.IdempotencyKey{})
			noFault(t, err)
		}
		objectID := func(m platform.ManagedObject) string { return m.ID.String() }
		for _, parameters := range []string{"fragmentType=note", "fragmentType=note&query=$orderby=name desc"} {
			checkCutPages(t, parameters, func(p api.Page) (api.List[platform.ManagedObject], error) {
				return n.Objects(ctx, selected(t, parameters), p)
			}, objectID)
		}
		checkCutPages(t, "children", func(p api.Page) (api.List[platform.ManagedObject], error) {
			return n.Related(ctx, group, platform.ChildAssets, p)
		}, objectID)
		for _, f := range []api.OperationFilter{{}, {Status: platform.Executing}} {
			checkCutPages(t, "operations "+string(f.Status), func(p api.Page) (api.List[platform.Operation], error) {
				return n.Operations(ctx, f, p)
			}, func(op platform.Operation) string { return op.ID.String() })
		}
	})
}
