package link

import (
	"slices"

	"dormouse/codec/lwm2m"
)

// WithInstance returns the list with the object instance p added, without modifying the receiver. It
// adds nothing if the instance's object is not listed or the list already has MaxLinks entries.
func (l ObjectList) WithInstance(p lwm2m.Path) ObjectList {
	if i, found := l.search(p); !found && p.IsInstance() && p.Instance() != lwm2m.MaxID && l.hasObject(p.Object()) && len(l.Objects) < MaxLinks {
		l.Objects = slices.Insert(slices.Clone(l.Objects), i, Object{Path: p})
	}
	return l
}

// WithoutInstance returns the list with the object instance p removed, without modifying the receiver.
// The instance's object stays in the list and keeps its version.
func (l ObjectList) WithoutInstance(p lwm2m.Path) ObjectList {
	i, found := l.search(p)
	if !found || !p.IsInstance() {
		return l
	}
	object := Object{Path: p.Prefix(1), Version: l.Version(p.Object())}
	l.Objects = slices.Delete(slices.Clone(l.Objects), i, i+1)
	i, found = l.search(object.Path)
	switch {
	case found:
		l.Objects[i] = object
	case !l.hasObject(p.Object()) || l.Version(p.Object()) != object.Version:
		l.Objects = slices.Insert(l.Objects, i, object)
	}
	return l
}

func (l ObjectList) search(p lwm2m.Path) (i int, found bool) {
	return slices.BinarySearchFunc(l.Objects, p, func(o Object, p lwm2m.Path) int { return o.Path.Compare(p) })
}

func (l ObjectList) hasObject(object uint16) bool {
	i, _ := l.search(lwm2m.NewPath(object))
	return i < len(l.Objects) && l.Objects[i].Path.Object() == object
}
