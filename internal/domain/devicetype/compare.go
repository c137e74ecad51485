package devicetype

import (
	"slices"
	"strings"
	"unicode"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
)

// Change is one difference between two definitions of an LwM2M object.
type Change struct {
	Resource string `json:"resource,omitempty"` // such as `5700 "Sensor Value"`; empty for a change to the object itself
	Member   string `json:"member,omitempty"`   // the changed field, such as "type"; empty if the resource was added or removed
	Old      string `json:"old,omitempty"`
	New      string `json:"new,omitempty"`
}

// Compare returns the differences between an old and a new definition of an LwM2M object. Changes to the
// object's own fields come first, followed by changes to its resources in order of ID.
func Compare(old, new *model.Object) (out []Change) {
	out = differences("", []member{
		{"name", old.Name, new.Name}, {"description", old.Description, new.Description}, {"urn", old.URN, new.URN},
		{"lwm2mVersion", old.LwM2MVersion.String(), new.LwM2MVersion.String()},
		{"instances", instances(old.Multiple), instances(new.Multiple)}, {"mandatory", yes(old.Mandatory), yes(new.Mandatory)},
	})
	ids := make([]uint16, 0, len(old.Resources)+len(new.Resources))
	for _, list := range [][]model.Resource{old.Resources, new.Resources} {
		for i := range list {
			ids = append(ids, list[i].ID)
		}
	}
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		out = append(out, resourceChanges(old.Resource(id), new.Resource(id))...)
	}
	return out
}

// resourceChanges returns the differences between the old definition a and the new definition b of a
// resource. a is nil for an added resource, and b is nil for a removed one.
func resourceChanges(a, b *model.Resource) []Change {
	switch {
	case a == nil:
		return []Change{{Resource: label(b), New: b.Name}}
	case b == nil:
		return []Change{{Resource: label(a), Old: a.Name}}
	}
	return differences(label(b), []member{
		{"name", a.Name, b.Name}, {"operations", a.Operations.String(), b.Operations.String()},
		{"instances", instances(a.Multiple), instances(b.Multiple)}, {"mandatory", yes(a.Mandatory), yes(b.Mandatory)},
		{"type", a.Type.String(), b.Type.String()}, {"range", a.Range, b.Range}, {"units", a.Units, b.Units}, {"description", a.Description, b.Description},
	})
}

func label(r *model.Resource) string {
	return lwm2m.NewPath(r.ID).String()[1:] + ` "` + r.Name + `"`
}

type member struct{ name, old, new string }

func differences(resource string, members []member) (out []Change) {
	for _, m := range members {
		if m.old != m.new {
			out = append(out, Change{resource, m.name, m.old, m.new})
		}
	}
	return out
}

func instances(multiple bool) string {
	if multiple {
		return "multiple"
	}
	return "single"
}

func yes(b bool) string {
	if b {
		return "true"
	}
	return "false"
}

// Upload describes the effect that uploading one object of a definition file would have.
type Upload struct {
	Object  *model.Object
	Stored  *Protocol // the definition that would be replaced or overridden; nil if this version is new
	Changes []Change  // the differences from Stored
	// Other is the name of an unrelated object that is already known under the same ID, or empty if
	// there is none. Values from devices that implement that object would be misinterpreted.
	Other string
	// Unused lists the resources that have a mapping but are missing from the new definition. Their
	// mappings are kept in case a later definition includes them again.
	Unused []uint16
}

// Plan returns the effect that uploading each of the object definitions would have, without changing
// anything.
func (s *Set) Plan(objects []*model.Object) []Upload {
	out := make([]Upload, 0, len(objects))
	for _, o := range objects {
		u := Upload{Object: o, Other: s.unrelatedObjectName(o)}
		for _, p := range s.objects[o.ID].uploaded {
			if p.Object.Version != o.Version {
				continue
			}
			u.Stored = p
			u.Changes = Compare(p.Object, o)
			for _, r := range p.list {
				if r.Mapping != nil && o.Resource(r.ID) == nil {
					u.Unused = append(u.Unused, r.ID)
				}
			}
		}
		out = append(out, u)
	}
	return out
}

// unrelatedObjectName detects an uploaded object definition o that reuses the ID of an unrelated object. It returns the
// name of that known object, or "" if there is none. Two objects count as unrelated only if both the name and
// most of the resources differ, because versions of one object also differ slightly.
func (s *Set) unrelatedObjectName(o *model.Object) string {
	for _, known := range s.registry.Versions(o.ID) {
		if normalizeName(known.Name) != normalizeName(o.Name) && !shareMostResources(known, o) {
			return known.Name
		}
	}
	return ""
}

// shareMostResources reports whether at least half of the resources of the smaller object also exist in the other
// object with the same ID and name.
func shareMostResources(a, b *model.Object) bool {
	if len(a.Resources) > len(b.Resources) {
		a, b = b, a
	}
	common := 0
	for i := range a.Resources {
		if r := b.Resource(a.Resources[i].ID); r != nil && normalizeName(r.Name) == normalizeName(a.Resources[i].Name) {
			common++
		}
	}
	return common > 0 && 2*common >= len(a.Resources)
}

// normalizeName normalizes a name for comparison by keeping only its letters and digits, in lower case.
func normalizeName(s string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, s)
}
