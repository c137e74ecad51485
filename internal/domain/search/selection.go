package search

import (
	"maps"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
)

// Mode says what a selection is used for, and thereby decides its doubtful cases.
type Mode uint8

const (
	// Watch is for a use that only looks at its devices, such as a list or an alarm rule. A group that does not exist
	// has no devices.
	Watch Mode = iota
	// Act is for a use that commands its devices, or sends their data out. It errs towards fewer devices, and stops
	// if one of its groups is missing.
	Act
	// Spare is for a filter that selects the devices which an action leaves alone. It errs towards more devices.
	Spare
)

// Spares reports whether the devices that have one of a term's values are those that its use leaves out.
func (m Mode) Spares(w *Word) bool { return w.Not != (m == Spare) }

// GroupRef identifies a device group. A group that is deleted and created again can get the same ID, so the creation
// time is part of its identity.
type GroupRef struct {
	ID      ids.Object `json:"id,string"`
	Created int64      `json:"created,omitempty"` // Unix milliseconds; 0 if an earlier release has not recorded it
	Name    string     `json:"name"`              // the name, or else the path, that last selected exactly this group
}

// BoundGroups has the groups that the values of a filter stand for, by Value.Name and without their subgroups. A name
// or a path that has an entry means only those groups. The entry of a pattern such as North* has the groups that were
// renamed or moved out of it. The groups under the key "" belong to no value, and must merely exist.
type BoundGroups map[string][]GroupRef

// Selection is a stored search filter, with what its names meant when it was saved (docs/formats/selections.md).
// Without these bindings, a name means whatever has that name now.
type Selection struct {
	Text   string      `json:"text"` // as it was typed
	Groups BoundGroups `json:"groups,omitempty"`
	// Devices says of each text without a key that an action includes whether it selected only the device with that
	// endpoint name. Such a text goes on selecting only that device.
	Devices map[string]bool `json:"devices,omitempty"`
	// HasColumnKeys is true if the text had a [ColumnTerm] when it was saved. Otherwise such a term stems from a release in which
	// it had another meaning, and it stops an action.
	HasColumnKeys bool `json:"hasColumnKeys,omitempty"`

	Mode Mode `json:"-"`
	// MayBeDynamic is true if the text stands for a field with the ID of a group, which may be a dynamic group.
	MayBeDynamic bool `json:"-"`
}

// GroupText returns the filter that selects the devices of a group and of its subgroups.
func GroupText(id ids.Object) string { return GroupIDKey + ":" + id.String() }

// LineText returns the filter that selects a device and the devices that have replaced it.
func LineText(id ids.Object) string { return names[Line] + ":" + id.String() }

// Search returns the search that finds the selected devices. It leaves out invalid terms, and a filter that exceeds
// the limits has no terms, so the text must have been validated before it was stored.
func (s Selection) Search() (parsed Search) {
	if s.Text != platform.AllDevices {
		parsed, _ = Parse(s.Text)
	}
	parsed.Mode = s.Mode
	parsed.Bound = s.Groups
	parsed.IsStored = true
	if !s.HasColumnKeys {
		parsed.FormerText = ColumnTerm(s.Text)
	}
	for _, text := range slices.Sorted(maps.Keys(s.Devices)) {
		if s.Devices[text] {
			parsed.Exact = append(parsed.Exact, text)
		}
	}
	return parsed
}

// GroupTerms returns the terms that name groups.
func (s Selection) GroupTerms() []Word { return new(s.Search()).GroupTerms() }

// WithText returns the selection of a part of the text, with the same bindings.
func (s Selection) WithText(text string) Selection {
	s.Text = text
	return s
}

// Names reports whether the selection names a device individually, so that it has to follow the device's replacement.
func (s Selection) Names(d *Device) bool {
	device := Predecessor{d.ID, d.Endpoint, d.Serial}
	return slices.ContainsFunc(s.Search().Words, func(w Word) bool {
		return slices.ContainsFunc(w.Values, func(v Value) bool { return v.names(w.Key, &device) })
	})
}

// Selections holds the selections of one stored item, such as the filters of a campaign. The item keeps their texts in
// its own fields, where earlier releases and the API have them.
type Selections []Selection

// Of returns the stored selection that has the given text, or else a new one whose names are not bound.
func (all Selections) Of(text string, mode Mode) Selection {
	s := Selection{Text: text}
	i := slices.IndexFunc(all, func(s Selection) bool { return s.Text == text })
	if i >= 0 {
		s = all[i]
	}
	s.Mode = mode
	return s
}

// Bound returns the selections that have bindings, which are the only ones worth storing.
func (all Selections) Bound() (bound Selections) {
	for _, s := range all {
		if len(s.Groups)+len(s.Devices) > 0 || s.HasColumnKeys {
			bound = append(bound, s)
		}
	}
	return bound
}
