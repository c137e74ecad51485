package admin

import (
	"mime"
	"net/http"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// objectRoutes keep the managed objects.
func (s *site) objectRoutes() []route {
	return inArea("inventory", []route{
		{id: "listManagedObjects", method: "GET", path: platform.ObjectsPath, serve: need(access.InventoryRead, s.listObjects), scope: filtered,
			summary: "List managed objects, including devices", query: pagingParams + selectionParams + viewParams,
			answer: pageSchema("managedObjects", shared("ManagedObject"))},
		{id: "createManagedObject", method: "POST", path: platform.ObjectsPath, serve: need(access.InventoryWrite, withBody(s.createObject)), scope: denied,
			summary: "Create a managed object that is not a device", body: shared("ObjectChange"),
			example: `{"name":"Plant","type":"c8y_DeviceGroup","c8y_IsDeviceGroup":{}}`, status: http.StatusCreated, answer: shared("ManagedObject"),
			audit: "object.created"},
		{id: "countManagedObjects", method: "GET", path: platform.ObjectsPath + "/count", serve: need(access.InventoryRead, s.countObjects), scope: filtered,
			summary: "Count managed objects", query: selectionParams, answer: shared("Count"), anyAccept: true},
		{id: "getManagedObject", method: "GET", path: platform.ObjectsPath + "/{id}", serve: need(access.InventoryRead, onObject(s.getObject)), scope: filtered,
			summary: "Show a managed object", query: viewParams, answer: shared("ManagedObject")},
		{id: "updateManagedObject", method: "PUT", path: platform.ObjectsPath + "/{id}", serve: need(access.InventoryWrite, onObject(s.updateObject)), scope: filtered,
			summary: "Merge fragments into a managed object; a null value removes the fragment", body: shared("ObjectChange"),
			example: `{"name":"Hall 3","c8y_Notes":null}`, answer: shared("ManagedObject"), audit: "object.changed", before: onObject(s.getObject)},
		{id: "deleteManagedObject", method: "DELETE", path: platform.ObjectsPath + "/{id}", serve: need(access.DeviceAdmin, orFromArchive(onObject(s.deleteObject))), scope: denied,
			summary: "Delete a managed object, or a device with all its data", query: "cascade forceCascade withDeviceUser", parameters: fromArchiveParameter,
			plans: true, changesMany: true, audit: "object.removed", before: onObject(s.getObject)},
	})
}

// objectID is the {id} of the address. Text that is no ID names nothing.
func objectID(r *http.Request) (ids.Object, error) {
	id, err := ids.ParseObject(r.PathValue("id"))
	if err != nil {
		return 0, api.Refuse(api.ErrNotFound, "There is no managed object with ID %q.", r.PathValue("id"))
	}
	return id, nil
}

// onObject gives a handler the ID of the managed object in its path.
func onObject(h func(http.ResponseWriter, *http.Request, ids.Object) (answer, error)) handler {
	return withInput(objectID, h)
}

func objectAnswer(r *http.Request, status int, m *platform.ManagedObject) answer {
	return answer{status: status, media: platform.MediaObject, body: platform.AppendManagedObject(nil, m, baseOf(r))}
}

func (s *site) listObjects(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	selection, view, g := q.selection(s.ignoresCase(q)), q.view(), q.paging(platform.DefaultPageSize)
	if q.err != nil {
		return answer{}, q.err
	}
	list, err := s.in(r).Objects(r.Context(), selection, g.page())
	if err == nil {
		err = s.applyView(r, view, list.Items)
	}
	return pageOf(r, platform.ManagedObjects, platform.MediaObjects, g, list, platform.AppendManagedObject, err)
}

// countObjects answers with a bare number.
func (s *site) countObjects(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	selection := q.selection(s.ignoresCase(q))
	if q.err != nil {
		return answer{}, q.err
	}
	selection.Query = selection.Query.Unordered()
	list, err := s.in(r).Objects(r.Context(), selection, api.Page{Size: 1, Total: true})
	if err != nil {
		return answer{}, err
	}
	return countAnswer(r, platform.MediaObjects, list.Total), nil
}

func (s *site) createObject(_ http.ResponseWriter, r *http.Request, body []byte) (answer, error) {
	change, key, err := s.parseNewObject(r, platform.ObjectsPath, body)
	if err != nil {
		return answer{}, err
	}
	m, err := s.in(r).CreateObject(r.Context(), change, key)
	if err != nil {
		return answer{}, err
	}
	return createdObject(r, &m), nil
}

func createdObject(r *http.Request, m *platform.ManagedObject) answer {
	a := objectAnswer(r, http.StatusCreated, m)
	a.location = baseOf(r) + platform.ObjectsPath + "/" + m.ID.String()
	return a
}

func (s *site) getObject(_ http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	view := q.view()
	if q.err != nil {
		return answer{}, q.err
	}
	m, err := s.in(r).Object(r.Context(), id)
	if err != nil {
		return answer{}, err
	}
	one := []platform.ManagedObject{m}
	if err := s.applyView(r, view, one); err != nil {
		return answer{}, err
	}
	return objectAnswer(r, http.StatusOK, &one[0]), nil
}

func (s *site) updateObject(w http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
	body, err := readBody(w, r)
	if err != nil {
		return answer{}, err
	}
	change, err := platform.ParseObjectChange(body)
	if err == nil {
		err = s.checkServerFragments(r, id, body)
	}
	if err == nil {
		err = s.checkSettings(r, id, change)
	}
	if err != nil {
		return answer{}, err
	}
	var m platform.ManagedObject
	err = s.editAndWarn(w, r, id, func() (err error) {
		m, err = s.in(r).UpdateObject(r.Context(), id, change)
		return err
	})
	return itemOf(r, platform.MediaObject, &m, platform.AppendManagedObject, err)
}

func (s *site) deleteObject(w http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	c := api.Cascade{Children: q.bool("cascade"), Force: q.bool("forceCascade"), DeviceUser: q.bool("withDeviceUser")}
	c.Children = c.Children || c.Force
	c.KeepChildren = !c.Children && q.text("cascade") != ""
	if q.err != nil {
		return answer{}, q.err
	}
	if err := s.checkFileRemoval(r, id); err != nil {
		return answer{}, err
	}
	m, err := s.in(r).Object(r.Context(), id)
	if err != nil {
		return answer{}, err
	}
	return s.deleteOne(r, &m, c)
}

// parseNewObject reads a request that creates a managed object in a collection, and its idempotency key.
func (s *site) parseNewObject(r *http.Request, collection string, body []byte) (change platform.ObjectChange, key api.IdempotencyKey, err error) {
	key, err = keyOf(r, collection, body)
	if err == nil {
		change, err = platform.ParseObjectChange(body)
	}
	if err == nil && isCollection(r, change) {
		err = api.RefuseField(api.ErrUnprocessable, platform.ManagedObjects,
			"this server does not create several managed objects in one request. Send each object in a request of its own.")
	}
	if err == nil {
		err = s.checkServerFragments(r, 0, body)
	}
	return change, key, err
}

// isCollection reports whether a request that creates a managed object has a list of objects instead. An object with
// a name or a type may have a fragment that is called like the list.
func isCollection(r *http.Request, c platform.ObjectChange) bool {
	kind, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")) // readBody has checked the header
	media, _ := platform.MediaName(kind)
	return media == platform.MediaObjects || c.Name == nil && c.Type == nil && c.Fragments.Get(platform.ManagedObjects) != nil
}
