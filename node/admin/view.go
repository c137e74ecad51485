package admin

import (
	"maps"
	"net/http"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/filter"
	"dormouse/node/api"
	"dormouse/node/service/groups"
)

// maxNamed bounds the objects that are read for one answer, for their names. Further
// references have no name.
const maxNamed = 2000

// view is what of an object is to be shown.
func (p *parameters) view() filter.View {
	v, err := filter.ParseView(p.values)
	if p.err == nil {
		p.err = err
	}
	return v
}

// applyView leaves the objects the references that were asked for, with counts and names.
func (s *site) applyView(r *http.Request, v filter.View, objects []platform.ManagedObject) error {
	for i := range objects {
		m := &objects[i]
		if v.ChildrenCount {
			if err := s.countChildren(r, m); err != nil {
				return err
			}
		}
		for relation := range m.References {
			if !v.Shows(platform.Relation(relation)) {
				m.References[relation] = nil
			}
		}
	}
	return s.nameReferences(r, v, objects)
}

func (s *site) countChildren(r *http.Request, m *platform.ManagedObject) error {
	m.ChildCounts = new(platform.ChildCounts)
	for relation := range platform.Relation(len(m.ChildCounts)) {
		m.ChildCounts[relation] = int64(len(m.References[relation]))
		if m.ChildCounts[relation] < groups.MaxShown {
			continue
		}
		all, err := s.in(r).Related(r.Context(), m.ID, relation, api.Page{Size: 1, Total: true})
		if err != nil {
			return err
		}
		m.ChildCounts[relation] = all.Total
	}
	return nil
}

// nameReferences reads all names in one request, those of parents first.
func (s *site) nameReferences(r *http.Request, v filter.View, objects []platform.ManagedObject) error {
	unnamed := map[ids.Object][]*platform.Reference{}
	for relation := len(platform.References{}) - 1; relation >= 0; relation-- {
		if !v.Named(platform.Relation(relation)) {
			continue
		}
		for i := range objects {
			list := objects[i].References[relation]
			for k, ref := range list {
				if len(unnamed) < maxNamed || unnamed[ref.ID] != nil {
					unnamed[ref.ID] = append(unnamed[ref.ID], &list[k])
				}
			}
		}
	}
	if len(unnamed) == 0 {
		return nil
	}
	wanted := filter.Selection{IDs: slices.Sorted(maps.Keys(unnamed)), NamesOnly: true}
	for page := (api.Page{Size: len(unnamed), MaxBytes: maxPageBytes}); ; {
		found, err := s.in(r).Objects(r.Context(), wanted, page)
		for _, other := range found.Items {
			for _, ref := range unnamed[other.ID] {
				ref.Name = other.Name
			}
		}
		if page.Cursor = found.Cursor; err != nil || !found.Cut {
			return err
		}
	}
}
