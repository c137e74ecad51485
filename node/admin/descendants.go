package admin

import (
	"context"
	"net/http"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/filter"
	"dormouse/node/api"
	"dormouse/node/service/groups"
)

// maxDescendants is the maximum number of managed objects in a hierarchy whose data can be queried with
// one request.
const maxDescendants = 1000

// descendants walks the inventory hierarchy below a managed object, following the given kinds of parent-child
// relation. It returns the object's own ID, followed by the IDs of all its descendants, without duplicates.
// It returns an error if there are more than maxDescendants.
func (s *site) descendants(r *http.Request, of ids.Object, kinds []platform.Relation) ([]ids.Object, error) {
	w := hierarchyWalk{inventory: s.in(r), kinds: kinds, all: []ids.Object{of}, seen: map[ids.Object]bool{of: true}}
	for _, kind := range kinds {
		w.unlisted = append(w.unlisted, groups.Link{Object: of, Relation: kind})
	}
	for len(w.unlisted) > 0 || len(w.referenced) > 0 {
		read := w.nextList(r.Context())
		for page := (api.Page{Size: platform.MaxPageSize, MaxBytes: maxPageBytes}); ; {
			list, err := read(page)
			if err != nil {
				return nil, err
			}
			for i := range list.Items {
				w.add(&list.Items[i])
			}
			if len(w.all) > maxDescendants {
				return nil, api.Refuse(api.ErrUnprocessable, "Managed object %s has more than %d descendants, which is too many for one request. Query its children separately.", of, maxDescendants)
			}
			page.Cursor = list.Cursor
			if page.Cursor == "" {
				break
			}
		}
	}
	return w.all, nil
}

// hierarchyWalk collects descendants. It follows the references that come with each object, so that it can read the
// children of many parents with one request.
type hierarchyWalk struct {
	inventory api.Backend
	kinds     []platform.Relation
	all       []ids.Object
	seen      map[ids.Object]bool

	referenced []ids.Object  // children that have yet to be read
	unlisted   []groups.Link // parents whose references may be incomplete, so that their children must be listed
}

type objectList = api.List[platform.ManagedObject]

// nextList takes some of the remaining work, and returns a function that reads a page of the resulting children.
func (w *hierarchyWalk) nextList(ctx context.Context) func(api.Page) (objectList, error) {
	if len(w.unlisted) > 0 {
		parent := w.unlisted[0]
		w.unlisted = w.unlisted[1:]
		return func(p api.Page) (objectList, error) {
			return w.inventory.Related(ctx, parent.Object, parent.Relation, p)
		}
	}
	n := min(len(w.referenced), platform.MaxPageSize)
	wanted := filter.Selection{IDs: slices.Compact(slices.Sorted(slices.Values(w.referenced[:n])))}
	w.referenced = w.referenced[n:]
	return func(p api.Page) (objectList, error) {
		list, err := w.inventory.Objects(ctx, wanted, p)
		list.Items = slices.DeleteFunc(list.Items, w.isDetached)
		return list, err
	}
}

// isDetached reports whether an object has no parent among the descendants. The parent's side of a relation can
// outlast the child's side, which is the authoritative one.
func (w *hierarchyWalk) isDetached(m platform.ManagedObject) bool {
	return !slices.ContainsFunc(w.kinds, func(kind platform.Relation) bool {
		return slices.ContainsFunc(m.References[kind.Reverse()], func(parent platform.Reference) bool { return w.seen[parent.ID] })
	})
}

func (w *hierarchyWalk) add(m *platform.ManagedObject) {
	if w.seen[m.ID] {
		return
	}
	w.seen[m.ID] = true
	w.all = append(w.all, m.ID)
	for _, kind := range w.kinds {
		if len(m.References[kind]) >= groups.MaxShown {
			w.unlisted = append(w.unlisted, groups.Link{Object: m.ID, Relation: kind})
			continue
		}
		for _, child := range m.References[kind] {
			w.referenced = append(w.referenced, child.ID)
		}
	}
}
