package endpoint

import (
	"encoding/binary"
	"slices"

	"dormouse/codec/coap"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/query"
	"dormouse/codec/wire"
)

// registeredList is the object list of a Register: its payload, the list of the
// profile that it names, or both together (OMA Core 1.2, 6.2.1). An empty reason
// means that all is well.
func (e *Endpoint) registeredList(m *coap.Message, q *query.Registration, body []byte) (list link.ObjectList, code coap.Code, reason string) {
	profile, known := e.shard.Env.Settings().Profiles[q.ProfileID]
	switch {
	case q.ProfileID != "" && !known:
		return list, coap.Conflict, "unknown profile ID"
	case len(body) == 0 && q.ProfileID == "":
		return list, coap.BadRequest, "a Register must contain an object list"
	case len(body) == 0:
		return profile, 0, ""
	}
	list, code, reason = e.objectList(m, body, "")
	return mergeLists(list, profile), code, reason
}

// objectList reads the list of a Register or an Update. root is the one that an
// Update's list may leave out.
func (e *Endpoint) objectList(m *coap.Message, body []byte, root string) (list link.ObjectList, code coap.Code, reason string) {
	if f := m.ContentFormat(); f != lwm2m.FormatLink && f != lwm2m.FormatNone {
		return list, coap.BadRequest, "the object list must be in application/link-format"
	}
	list, err := e.shard.lastList.parse(body, root)
	if err != nil {
		return list, coap.BadRequest, err.Error()
	}
	return list, 0, ""
}

// mergeLists adds to a list what a profile has besides; what both name is as
// the list says.
func mergeLists(list, profile link.ObjectList) link.ObjectList {
	if list.Root == "" {
		list.Root = profile.Root
	}
	if list.Formats == nil {
		list.Formats = profile.Formats
	}
	listed := len(list.Objects)
	for _, o := range profile.Objects {
		if !slices.ContainsFunc(list.Objects[:listed], func(l link.Object) bool { return l.Path == o.Path }) {
			list.Objects = append(list.Objects, o)
		}
	}
	if len(list.Objects) > listed {
		slices.SortFunc(list.Objects, func(a, b link.Object) int { return a.Path.Compare(b.Path) })
	}
	return list
}

// listCache is the object list that a shard parsed last. Devices of one model send the same
// bytes, so their registrations share one list. Nobody changes a list in place.
type listCache struct {
	body, root string
	list       link.ObjectList
}

// maxCachedList is in bytes of link format.
const maxCachedList = 4096

// parse is link.ParseUpdate.
func (c *listCache) parse(body []byte, root string) (link.ObjectList, error) {
	if len(body) > 0 && c.body == string(body) && c.root == root {
		return c.list, nil
	}
	list, err := link.ParseUpdate(body, root)
	if err == nil && len(body) <= maxCachedList {
		list.Objects = slices.Clip(list.Objects) // an append makes a copy
		*c = listCache{string(body), root, list}
	}
	return list, err
}

// appendObjects keeps the object list compact: 2 to 5 bytes an object instead
// of the link's text.
func (r *Registration) appendObjects(b []byte) []byte {
	if r.Objects.Root == "" && len(r.Objects.Formats) == 0 && len(r.Objects.Objects) == 0 {
		return b
	}
	b = wire.AppendText(b, r.Objects.Root)
	b = binary.AppendUvarint(b, uint64(len(r.Objects.Formats)))
	for _, f := range r.Objects.Formats {
		b = binary.BigEndian.AppendUint16(b, uint16(f))
	}
	for _, o := range r.Objects.Objects {
		b = lwm2m.AppendPath(b, o.Path)
		b = append(b, o.Version.Major, o.Version.Minor)
	}
	return b
}

func (r *Registration) parseObjects(f *wire.Fields) {
	r.Objects.Root = f.Text()
	n := f.Uvarint()
	if n > uint64(f.Len()) {
		f.Fail()
		return
	}
	for range n {
		r.Objects.Formats = append(r.Objects.Formats, lwm2m.Format(f.Uint16()))
	}
	objects := make([]link.Object, 0, 32) // on the stack, so that a usual list is allocated only once
	for f.Len() > 0 {
		p := f.Path()
		objects = append(objects, link.Object{Path: p, Version: lwm2m.Version{Major: f.Byte(), Minor: f.Byte()}})
	}
	r.Objects.Objects = append(r.Objects.Objects, objects...)
}
