package admin

import (
	"net/http"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/backend"
)

// maxDescendants bounds the managed objects whose data one request may ask for together.
const maxDescendants = 1000

// descendants lists a managed object and all objects below it along the relations, each once.
func (s *site) descendants(r *http.Request, of ids.Object, relations []platform.Relation) ([]ids.Object, error) {
	all, seen := []ids.Object{of}, map[ids.Object]bool{of: true}
	for i := 0; i < len(all); i++ { // all grows as the children are found
		for _, relation := range relations {
			page := backend.Page{Size: platform.MaxPageSize, MaxBytes: maxPageBytes}
			for {
				list, err := s.in(r).Related(r.Context(), all[i], relation, page)
				if err != nil {
					return nil, err
				}
				for k := range list.Items {
					if id := list.Items[k].ID; !seen[id] {
						seen[id] = true
						all = append(all, id)
					}
				}
				if len(all) > maxDescendants {
					return nil, backend.Refuse(backend.ErrUnprocessable, "Below managed object %s are more than %d others: ask for them by themselves.", of, maxDescendants)
				}
				if page.Cursor = list.Cursor; page.Cursor == "" {
					break
				}
			}
		}
	}
	return all, nil
}
