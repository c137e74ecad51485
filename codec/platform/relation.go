package platform

import (
	"cmp"
	"encoding/json"
	"fmt"

	"dormouse/codec/ids"
)

// Relation is one of the ways in which managed objects belong together, from
// either end. The numbers travel between nodes (docs/formats/calls.md), and stay.
type Relation uint8

const (
	ChildDevices Relation = iota
	ChildAssets
	ChildAdditions
	DeviceParents
	AssetParents
	AdditionParents

	relations
)

var relationNames = [relations]string{"childDevices", "childAssets", "childAdditions", "deviceParents", "assetParents", "additionParents"}

// String is the member of a managed object that shows the relation, which is
// also the last segment of its address.
func (r Relation) String() string { return relationNames[r] }

// Parents reports that the relation leads upwards.
func (r Relation) Parents() bool { return r >= DeviceParents }

// Reverse is the relation seen from the other end.
func (r Relation) Reverse() Relation { return (r + DeviceParents) % relations }

// Reference is a managed object at the other end of a relation.
type Reference struct {
	ID   ids.Object `json:"id"`
	Name string     `json:"name,omitempty"` // "" where it is not shown
}

// References are those of one object, in the order of the relations; the zero
// value has none.
type References [relations][]Reference

// ChildCounts are the numbers of an object's children, by relation.
type ChildCounts [DeviceParents]int64

// MaxReferences bounds the references that one body may name.
const MaxReferences = 200

// RelationAddress is where the references of an object are.
func RelationAddress(o ids.Object, r Relation) string {
	return ObjectsPath + "/" + o.String() + "/" + r.String()
}

// appendReferences appends {"self","references":[{"managedObject":{"id","name","self"},"self"},…]}.
// selfPrefix is the JSON string of the relation's address, up to the relation's name.
func appendReferences(dst []byte, of *ManagedObject, r Relation, base string, selfPrefix []byte) []byte {
	list := of.References[r]
	o := newObject(dst)
	o.name("self")
	o.buf = append(o.buf, selfPrefix...)
	o.buf = append(o.buf, r.String()...)
	o.buf = append(o.buf, '"')
	if of.ChildCounts != nil && !r.Parents() {
		o.integer("count", of.ChildCounts[r])
	}
	o.array("references", len(list), func(i int) {
		ref := list[i]
		m := newObject(nil)
		m.text("id", ref.ID.String())
		m.optional("name", ref.Name)
		m.text("self", base+ObjectsPath+"/"+ref.ID.String())
		o.buf = appendReference(o.buf, base+RelationAddress(of.ID, r), ref.ID, m.close())
	})
	return o.close()
}

func appendReference(dst []byte, relation string, id ids.Object, object []byte) []byte {
	o := newObject(dst)
	o.raw("managedObject", object)
	o.text("self", relation+"/"+id.String())
	return o.close()
}

// ReferencesList is the name of the list in a page of references.
const ReferencesList = "references"

// AppendReference appends {"managedObject","self"}: the answer to an addition,
// and an item of a page, in both of which the object is shown whole. of is the
// object at this end.
func AppendReference(dst []byte, of ids.Object, r Relation, m *ManagedObject, base string) []byte {
	return appendReference(dst, base+RelationAddress(of, r), m.ID, AppendManagedObject(nil, m, base))
}

// AppendShown appends the answer to several additions: what AppendReference made of each.
func AppendShown(dst []byte, self string, shown []json.RawMessage) []byte {
	o := newObject(dst)
	o.text("self", self)
	o.array(ReferencesList, len(shown), func(i int) { o.buf = append(o.buf, shown[i]...) })
	return o.close()
}

// ParseReferences reads the body of a POST to a relation: one object as
// {"managedObject":{"id"}}, where self does for the ID, or several of them as
// {"references":[…]}. many tells which it was, for the answer.
func ParseReferences(body []byte) (objects []ids.Object, many bool, err error) {
	f, err := ParseFragments(body)
	if err != nil {
		return nil, false, err
	}
	raw := f.Get(ReferencesList)
	if raw == nil {
		id, err := parseReference(f)
		if err != nil {
			return nil, false, err
		}
		return []ids.Object{id}, false, nil
	}
	objects, err = parseReferences(raw)
	return objects, true, cmp.Or(err, f.Without(PageFields...).Without("count").Only(ReferencesList))
}

func parseReferences(raw json.RawMessage) (objects []ids.Object, err error) {
	var list []json.RawMessage
	if err := json.Unmarshal(raw, &list); err != nil {
		return nil, wrongShape("the field %q must be an array", Field("references"))
	}
	if len(list) > MaxReferences {
		return nil, fmt.Errorf("%w: the request has %d references, but the limit is %d", ErrBounds, len(list), MaxReferences)
	}
	for i, item := range list {
		f, err := ParseFragments(item)
		if err != nil {
			return nil, fmt.Errorf("item %d of the field \"references\" is not valid: %w", i, err)
		}
		id, err := parseReference(f)
		if err != nil {
			return nil, fmt.Errorf("item %d of the field \"references\" is not valid: %w", i, err)
		}
		objects = append(objects, id)
	}
	return objects, nil
}

func parseReference(f Fragments) (ids.Object, error) {
	id, named, err := parseSource(f.Get("managedObject"), "managedObject")
	if err == nil && !named {
		err = wrongShape("managedObject is missing")
	}
	return id, cmp.Or(err, f.Only("managedObject", "self"))
}
