package platform

import (
	"fmt"
	"slices"
	"time"

	"dormouse/codec/ids"
)

// ManagedObject is one object of the inventory. The tags, here and at the other types that
// have some, name the members between nodes (docs/formats/calls.md), not those of the API.
type ManagedObject struct {
	ID         ids.Object `json:"id"`
	Type       string     `json:"type,omitempty"`
	Name       string     `json:"name,omitempty"`
	Owner      string     `json:"owner,omitempty"`
	Created    time.Time  `json:"created"`
	Updated    time.Time  `json:"updated"`
	References References `json:"references,omitzero"`
	Fragments  Fragments  `json:"fragments,omitempty"` // all else, none of reservedObject

	ChildCounts *ChildCounts `json:"-"` // nil: not asked for
}

// ObjectsPath is where managed objects are found.
const ObjectsPath = "/inventory/managedObjects"

// reservedObject are the members that are the server's to say. A client that
// writes back what it read sends them too: they are passed over.
var reservedObject = append([]string{"id", "self", "creationTime", "lastUpdated", "type", "name", "owner"}, relationNames[:]...)

// AppendManagedObject appends the object as the platform shows it. base is the
// scheme and authority of links, such as http://127.0.0.1:8080.
func AppendManagedObject(dst []byte, m *ManagedObject, base string) []byte {
	return appendManagedObject(dst, m, base+ObjectsPath+"/"+m.ID.String(), base)
}

// sizeWithoutFragments is the usual size in bytes of the fields that every managed object is shown with.
const sizeWithoutFragments = 1400

func appendManagedObject(dst []byte, m *ManagedObject, self, base string) []byte {
	size := sizeWithoutFragments
	for _, f := range m.Fragments {
		size += len(`"":,`) + len(f.Name) + len(f.Raw)
	}
	id := m.ID.String()
	o := newObject(slices.Grow(dst, size))
	o.text("id", id)
	o.text("self", self)
	o.optional("type", m.Type)
	o.optional("name", m.Name)
	o.optional("owner", m.Owner)
	o.time("creationTime", m.Created)
	o.time("lastUpdated", m.Updated)
	quoted := appendText(make([]byte, 0, 128), base+ObjectsPath+"/"+id+"/")
	for r := range relations { // a client expects to find them all
		o.name(r.String())
		o.buf = appendReferences(o.buf, m, r, base, quoted[:len(quoted)-1])
	}
	o.fragments(m.Fragments)
	return o.close()
}

// ObjectChange is what a client wants of a managed object: of a new one or,
// with nil for what stays, of one that there is.
type ObjectChange struct {
	Type      *string   `json:"type,omitempty"`
	Name      *string   `json:"name,omitempty"`
	Owner     *string   `json:"owner,omitempty"`
	Fragments Fragments `json:"fragments,omitempty"` // null removes; on creation it is passed over
}

// ParseObjectChange reads the body of a POST or PUT. Members that are the
// server's are passed over.
func ParseObjectChange(body []byte) (c ObjectChange, err error) {
	r := newReader(body)
	c.Type, c.Name, c.Owner = r.pointer("type"), r.pointer("name"), r.pointer("owner")
	if r.err != nil {
		return ObjectChange{}, r.err
	}
	c.Fragments = r.fragments.Without(reservedObject...)
	return c, nil
}

// Apply is the object after the change at now. It is ErrBounds where the
// object would outgrow what one body can hold.
func (m ManagedObject) Apply(c ObjectChange, now time.Time) (ManagedObject, error) {
	for _, s := range []struct{ to, from *string }{{&m.Type, c.Type}, {&m.Name, c.Name}, {&m.Owner, c.Owner}} {
		if s.from != nil {
			*s.to = *s.from
		}
	}
	m.Updated = now
	m.Fragments = m.Fragments.Merge(c.Fragments)
	size := len(m.Type) + len(m.Name) + len(m.Owner)
	for _, f := range m.Fragments {
		size += len(f.Name) + len(f.Raw)
	}
	if size > MaxBody || len(m.Fragments) > MaxMembers {
		return ManagedObject{}, fmt.Errorf("%w: after this change, the managed object would exceed its size limit, with %d "+
			"fields and %d bytes", ErrBounds, len(m.Fragments), size)
	}
	return m, nil
}

// Has reports a fragment of that name.
func (m *ManagedObject) Has(fragment string) bool {
	return slices.ContainsFunc(m.Fragments, func(f Fragment) bool { return f.Name == fragment })
}
