package admin

import (
	"context"
	"encoding/json"
	"errors"
	"mime"
	"net/http"
	"slices"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/filter"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// The activities in the audit log. A request for several children has one entry for each of them.
const (
	childAdded   = "child.added"
	childRemoved = "child.removed"
)

// relationRoutes are those of children, and of parents, which are read alone.
func (s *site) relationRoutes() (routes []route) {
	for r := platform.ChildDevices; r <= platform.AdditionParents; r++ {
		path, name := platform.ObjectsPath+"/{id}/"+r.String(), upperFirst(r.String())
		routes = append(routes, route{id: "list" + name, method: "GET", path: path, serve: need(access.InventoryRead, s.listRelated(r)), scope: filtered,
			summary: "List the " + r.String() + " of a managed object", query: pagingParams + selectionParams + viewParams, answer: pageSchema("references", shared("Reference"))})
		if r.Parents() {
			continue
		}
		routes = append(routes, []route{
			{id: "add" + name, method: "POST", path: path, serve: need(access.InventoryWrite, s.addChildren(r)), scope: denied, plans: true,
				summary: "Add one or more existing managed objects, or a new managed object, to the " + r.String() + " of a managed object",
				body:    shared("NewChild"), example: `{"name":"Hall 3"}`, status: http.StatusCreated, answer: shared("AddedChild"), audit: childAdded},
			{id: "remove" + name, method: "DELETE", path: path, serve: need(access.InventoryWrite, s.removeChildren(r)), scope: denied, plans: true,
				summary: "Remove several managed objects from the " + r.String() + " of their parent, without deleting the objects",
				body:    shared("ChildReferences"), example: `{"references":[{"managedObject":{"id":"1099511627777"}}]}`, audit: childRemoved},
			{id: "remove" + strings.TrimSuffix(name, "s"), method: "DELETE", path: path + "/{child}", serve: need(access.InventoryWrite, s.removeChild(r)), scope: denied, plans: true,
				summary: "Remove a managed object from the " + r.String() + " of its parent, without deleting the object", audit: childRemoved},
		}...)
	}
	return inArea("inventory", routes)
}

func (s *site) listRelated(relation platform.Relation) handler {
	return onObject(func(_ http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
		q := parseQuery(r.URL.RawQuery)
		selection, view, g := q.selection(s.ignoresCase(q)), q.view(), q.paging(platform.DefaultPageSize)
		if q.err != nil {
			return answer{}, q.err
		}
		view.Parents = view.Parents || !q.values.Has("withParents") // this list has them by default
		list, err := s.related(r, id, relation, selection, g.page())
		if err == nil {
			err = s.applyView(r, view, list.Items)
		}
		item := func(dst []byte, m *platform.ManagedObject, base string) []byte {
			return platform.AppendReference(dst, id, relation, m, base)
		}
		return pageOf(r, platform.ReferencesList, platform.MediaReferences, g, list, item, err)
	})
}

// related reads a page of the relation itself, unless a parameter narrows or sorts it.
func (s *site) related(r *http.Request, of ids.Object, by platform.Relation, want filter.Selection, p api.Page) (api.List[platform.ManagedObject], error) {
	narrowed := !want.All() || want.IDs != nil || want.OnlyRoots || want.Parents != filter.NoRelation
	if of == 0 || !narrowed && len(want.Query.Order()) == 0 {
		return s.in(r).Related(r.Context(), of, by, p)
	}
	want.RelatedTo, want.By = of, by
	return s.in(r).Objects(r.Context(), want, p)
}

// addChildren takes three bodies: a reference, several of them, or an object that there is
// to be. The Content-Type tells them apart or, where it is application/json, the members.
func (s *site) addChildren(relation platform.Relation) handler {
	return onObject(func(w http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
		body, err := readBody(w, r)
		if err != nil {
			return answer{}, err
		}
		if isObject(r, body) {
			return planned(api.Plan{}, func(api.Consent) (answer, error) { return s.createChild(r, id, relation, body) })
		}
		children, many, err := platform.ParseReferences(body)
		if err != nil {
			return answer{}, err
		}
		return s.changeGroups(r, linkPlan(id, relation, false, children...), func(consent api.Consent) (answer, error) {
			// A rejected addition undoes its changes. It therefore uses the original request, whose calls do not use up the key.
			err := s.changeOnce(r, body, func(*http.Request) error { return s.addAllOrNone(r, id, relation, children, consent) })
			if err != nil {
				return answer{}, err
			}
			return s.answerAdded(r, id, relation, children, many)
		})
	})
}

// answerAdded responds with the children that a request has added. The argument many is false if its body was a single reference.
func (s *site) answerAdded(r *http.Request, id ids.Object, relation platform.Relation, children []ids.Object, many bool) (answer, error) {
	objects, err := s.readChildren(r, id, relation, children)
	if err != nil {
		return answer{}, err
	}
	var shown []json.RawMessage
	for _, child := range children {
		shown = append(shown, objects[child].reference)
	}
	if !many {
		return answer{status: http.StatusCreated, media: platform.MediaReference, body: shown[0]}, nil
	}
	for _, child := range distinct(children) {
		s.audit(r, access.Record{Activity: childAdded, What: r.URL.Path, After: objects[child].reference})
	}
	self := baseOf(r) + platform.RelationAddress(id, relation)
	return answer{status: http.StatusCreated, media: platform.MediaReferences, body: platform.AppendShown(nil, self, shown), signed: true}, nil
}

// namedChild is a managed object that a request names as a child of a parent.
type namedChild struct {
	reference json.RawMessage // as the response shows it
	isChild   bool
}

// readChildren reads the objects that a request names as children. It fails if one of them does not exist, or if they
// do not fit into one response.
func (s *site) readChildren(r *http.Request, parent ids.Object, relation platform.Relation, children []ids.Object) (map[ids.Object]namedChild, error) {
	objects := map[ids.Object]namedChild{}
	note := func(m *platform.ManagedObject) {
		isChild := slices.ContainsFunc(m.References[relation.Reverse()], func(ref platform.Reference) bool { return ref.ID == parent })
		objects[m.ID] = namedChild{platform.AppendReference(nil, parent, relation, m, baseOf(r)), isChild}
	}
	if len(children) > 1 { // a list combines the reads, but may end early, and omits unknown objects
		list, err := s.in(r).Objects(r.Context(), filter.Selection{IDs: slices.Compact(slices.Sorted(slices.Values(children)))}, api.Page{Size: len(children)})
		if err != nil {
			return nil, err
		}
		for i := range list.Items {
			note(&list.Items[i])
		}
	}
	size := 0
	for _, child := range children {
		if _, isListed := objects[child]; !isListed {
			m, err := s.in(r).Object(r.Context(), child)
			if err != nil {
				return nil, err
			}
			note(&m)
		}
		size += len(objects[child].reference)
		if size > maxPageBytes {
			return nil, api.Refuse(api.ErrUnprocessable, "The response would be larger than %d MiB. Add fewer children per request.", maxPageBytes>>20)
		}
	}
	return objects, nil
}

// addAllOrNone adds children to a parent. If one is refused, it takes back the references that
// it has made; those that were there before stay.
func (s *site) addAllOrNone(r *http.Request, parent ids.Object, relation platform.Relation, children []ids.Object, consent api.Consent) error {
	before, err := s.readChildren(r, parent, relation, children)
	if err != nil {
		return err
	}
	err = s.in(r).AddChildren(r.Context(), parent, relation, children, consent...)
	if err == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), s.Timeout)
	defer cancel()
	added := slices.DeleteFunc(slices.Clone(children), func(child ids.Object) bool { return before[child].isChild })
	if _, failed := s.in(r).RemoveChildren(ctx, parent, relation, added, api.ExpireData); failed != nil {
		return api.Refuse(api.ErrUnknown, "Only some of the child objects were added before an error occurred, and those additions could not all be "+
			"undone. List the children of the managed object to see which were added.")
	}
	return err
}

// removeChildren skips the objects that are not children, so that an interrupted request can be repeated.
func (s *site) removeChildren(relation platform.Relation) handler {
	return onObject(func(w http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
		body, err := readBody(w, r)
		if err != nil {
			return answer{}, err
		}
		children, _, err := platform.ParseReferences(body)
		if err != nil {
			return answer{}, err
		}
		children = distinct(children)
		if _, err := s.in(r).Object(r.Context(), id); err != nil {
			return answer{}, err
		}
		return s.changeGroups(r, linkPlan(id, relation, true, children...), func(consent api.Consent) (answer, error) {
			return answer{signed: true}, s.changeOnce(r, body, func(watched *http.Request) error {
				removed, err := s.in(r).RemoveChildren(watched.Context(), id, relation, children, consent...)
				for _, child := range removed { // also if the request has failed after removing some
					s.audit(r, access.Record{Activity: childRemoved, What: r.URL.Path + "/" + child.String()})
				}
				return err
			})
		})
	})
}

// isObject says that a body is an object rather than references.
func isObject(r *http.Request, body []byte) bool {
	kind, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")) // readBody did so before
	switch name, _ := platform.MediaName(kind); name {
	case platform.MediaObject:
		return true
	case platform.MediaReference, platform.MediaReferences:
		return false
	}
	f, err := platform.ParseFragments(body)
	return err == nil && f.Get("managedObject") == nil && f.Get(platform.ReferencesList) == nil
}

// createChild leaves no object behind that is no child.
func (s *site) createChild(r *http.Request, parent ids.Object, relation platform.Relation, body []byte) (answer, error) {
	change, key, err := s.parseNewObject(r, platform.RelationAddress(parent, relation), body)
	if err != nil {
		return answer{}, err
	}
	if _, err := s.in(r).Object(r.Context(), parent); err != nil {
		return answer{}, err
	}
	m, err := s.in(r).CreateObject(r.Context(), change, key)
	if err != nil {
		return answer{}, err
	}
	if err := s.in(r).AddChild(r.Context(), parent, relation, m.ID); err != nil {
		if key.IsZero() { // else the same request again goes on from here
			err = errors.Join(err, s.in(r).DeleteObject(context.WithoutCancel(r.Context()), m.ID, api.Cascade{}))
		}
		return answer{}, err
	}
	return createdObject(r, &m), nil
}

func (s *site) removeChild(relation platform.Relation) handler {
	return onObject(func(w http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
		child, err := ids.ParseObject(r.PathValue("child"))
		if err != nil {
			return answer{}, api.Refuse(api.ErrNotFound, "There is no managed object with ID %q.", r.PathValue("child"))
		}
		return s.changeGroups(r, linkPlan(id, relation, true, child), func(consent api.Consent) (answer, error) {
			return answer{}, s.in(r).RemoveChild(r.Context(), id, relation, child, consent...)
		})
	})
}
