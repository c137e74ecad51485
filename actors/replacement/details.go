package replacement

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/domain/attributes"
	"dormouse/internal/domain/search"
)

// Details holds the parts of a managed object that describe where a device serves. A key "attr.NAME" has the text of
// an attribute. Any other key, such as "name" or "c8y_Position", has the JSON of that fragment.
type Details map[string]string

// DetailsOf returns the name, the position and the attributes in a device's stored fragments, and the further
// fragments for which like has a key.
func DetailsOf(stored platform.Fragments, like Details) Details {
	d := Details{}
	for _, name := range slices.AppendSeq([]string{"name", attributes.PositionFragment}, maps.Keys(like)) {
		if raw := stored.Get(name); raw != nil {
			d[name] = string(raw)
		}
	}
	for name, value := range attributes.Read(stored.Get(attributes.Fragment)).Map() {
		d[attributes.Prefix+name] = value
	}
	return d
}

// AddUnset adds the fields that the old device has and the new device lacks, such as limits.warm. The default type
// counts as no type. The new device keeps the other members of each fragment.
func (d Details) AddUnset(old, successor platform.Fragments, fields []string) {
	if kind, _ := successor.Text("type"); kind == "" || kind == search.DefaultType {
		successor = successor.Without("type")
	}
	for _, field := range fields {
		path := strings.Split(field, ".")
		if path[0] == attributes.Fragment || path[0] == attributes.PositionFragment {
			continue // these are always inherited
		}
		own := successor.Get(path[0])
		if filled := fill(own, old.Get(path[0]), path[1:]); !bytes.Equal(filled, own) {
			successor = successor.With(path[0], filled)
			d[path[0]] = string(filled)
		}
	}
}

// fill copies the member at a path from the JSON value other into the JSON value own, and returns the result. If own
// already has that member, it is returned unchanged.
func fill(own, other []byte, path []string) []byte {
	isUnset := own == nil || string(own) == "null"
	if len(path) == 0 && isUnset && other != nil {
		return other
	}
	members, err := platform.ParseFragments(own)
	if len(path) == 0 || err != nil && !isUnset {
		return own
	}
	others, _ := platform.ParseFragments(other) // any other value has no members
	filled := fill(members.Get(path[0]), others.Get(path[0]), path[1:])
	if bytes.Equal(filled, members.Get(path[0])) {
		return own
	}
	return members.With(path[0], filled).Append(nil)
}

// Give notes which of the offered details differ from the device's current ones, and returns the change of fragments
// that sets them.
func (t *Takeover) Give(current, offered Details) platform.Fragments {
	t.Given = Details{}
	t.Before = Details{}
	for key, value := range offered {
		if before := current[key]; before != value {
			t.Given[key] = value
			if before != "" {
				t.Before[key] = before
			}
		}
	}
	return current.fragmentsFor(t.Given)
}

// Revert returns the change of fragments that reverses Give. It leaves out the details that have been edited since.
func (t *Takeover) Revert(current Details) platform.Fragments {
	changes := Details{}
	for key, value := range t.Given {
		if current[key] == value {
			changes[key] = t.Before[key]
		}
	}
	return current.fragmentsFor(changes)
}

// fragmentsFor returns the fragments that apply changes to d. An empty value removes a detail.
func (d Details) fragmentsFor(changes Details) (change platform.Fragments) {
	changesAttributes := false
	for _, key := range slices.Sorted(maps.Keys(changes)) {
		switch {
		case strings.HasPrefix(key, attributes.Prefix):
			changesAttributes = true
		case changes[key] == "":
			change = append(change, platform.Fragment{Name: key, Raw: []byte("null")})
		default:
			change = append(change, platform.Fragment{Name: key, Raw: []byte(changes[key])})
		}
	}
	if !changesAttributes {
		return change
	}
	merged := maps.Clone(d)
	all := map[string]string{}
	maps.Copy(merged, changes)
	for key, value := range merged {
		if name, isAttribute := strings.CutPrefix(key, attributes.Prefix); isAttribute && value != "" {
			all[name] = value
		}
	}
	if len(all) == 0 {
		all = nil // removes the fragment
	}
	raw, _ := json.Marshal(all) // strings always encode
	return append(change, platform.Fragment{Name: attributes.Fragment, Raw: raw})
}
