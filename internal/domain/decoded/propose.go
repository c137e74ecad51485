package decoded

import (
	"encoding/json"
	"slices"
	"strings"

	"dormouse/codec/format"
	"dormouse/codec/jsontext"
	"dormouse/codec/platform"
)

// maxProposalRounds limits how deeply Propose descends into nested arrays. Each round handles one more
// level of nesting.
const maxProposalRounds = 6

// Propose suggests better output settings for a decoder script, or returns nil if it has nothing to add. The
// argument output holds the current settings as JSON, and the argument returned is the script's result for
// the payload p.
//
// The suggested settings also store the readings that the current ones omit: readings in arrays, numbers with
// a unit, and states given as words. They use only features that the given cluster format level supports.
func Propose(output json.RawMessage, level format.Level, p Payload, returned []byte) (proposed json.RawMessage) {
	members, _ := platform.ParseFragments(output) // nil for the default output
	for round := 0; round <= maxProposalRounds; round++ {
		candidate := members.Append(nil)
		o, err := ParseOutput(candidate)
		if err != nil {
			break
		}
		r, _, err := o.AtLevel(level).Script(p, returned)
		if err != nil {
			break
		}
		if round > 0 {
			proposed = candidate
		}
		lists, fields := proposeEntries(r, level)
		if len(lists)+len(fields) == 0 {
			break
		}
		members = withEntries(withEntries(members, "lists", lists), "fields", fields)
	}
	return proposed
}

// proposeEntries looks for readings in the decoder result r that the current output settings do not store. It
// returns the entries to add to the settings "output.lists" and "output.fields" so that they are stored.
func proposeEntries(r *Result, level format.Level) (lists, fields platform.Fragments) {
	for _, f := range r.Fields {
		switch u := &f.unstored; {
		case len(u.arrays) > 0:
			lists = append(lists, platform.Fragment{Name: u.listKey, Raw: proposeList(u.arrays)})
		case level < format.Fifth:
		case u.unit != "":
			fields = append(fields, platform.Fragment{Name: f.Name, Raw: textMembers("unit", u.unit)})
		case u.numbers != "":
			fields = append(fields, platform.Fragment{Name: f.Name, Raw: []byte(`{"numbers":` + u.numbers + `}`)})
		}
	}
	return lists, fields
}

func withEntries(output platform.Fragments, member string, entries platform.Fragments) platform.Fragments {
	if len(entries) == 0 {
		return output
	}
	existing, _ := platform.ParseFragments(output.Get(member)) // nil if the field is absent
	return output.With(member, append(existing, entries...).Append(nil))
}

// textMembers encodes alternating names and string values as a JSON object. It omits fields whose value
// is empty.
func textMembers(pairs ...string) []byte {
	var members platform.Fragments
	for pair := range slices.Chunk(pairs, 2) {
		if pair[1] != "" {
			members = members.With(pair[0], jsontext.AppendString(nil, pair[1]))
		}
	}
	return members.Append(nil)
}

// timeMembers and labelMembers list the field names that scripts commonly use for the time of an array
// item, and for the name of what the item measures. The names are in lower case and in order of
// preference.
var (
	timeMembers  = []string{"timestamp", "time", "ts", "measuretime", "datetime", "date"}
	labelMembers = []string{"field", "variable", "name", "type", "measurementid", "key", "channel"}
)

// proposeList returns an entry for output.lists that fits the items of the given JSON arrays. It
// guesses which fields contain an item's time and name.
func proposeList(arrays [][]byte) []byte {
	var items []platform.Fragments
	for _, array := range arrays {
		var list []json.RawMessage
		_ = json.Unmarshal(array, &list) // cannot fail, because the value is a JSON array
		for _, raw := range list[:min(len(list), maxSamples)] {
			if item, err := platform.ParseFragments(raw); err == nil {
				items = append(items, item)
			}
		}
	}
	isTime := func(v value) bool {
		_, err := platform.ParseTime(strings.TrimSpace(v.Text()))
		return v.isNumber || err == nil
	}
	isLabel := func(v value) bool { return v.isNumber || v.Text() != "" }
	return textMembers("time", findMember(items, timeMembers, isTime), "name", findMember(items, labelMembers, isLabel))
}

// findMember searches the JSON objects in items for a field that has one of the candidate names and a value
// that the callback suits accepts. The names are tried in order, ignoring case. It returns the field's name
// as the item spells it, or "" if there is no match.
func findMember(items []platform.Fragments, names []string, suits func(value) bool) string {
	for _, name := range names {
		for _, item := range items {
			for _, m := range item {
				if strings.EqualFold(m.Name, name) && suits(parseValue(&leaf{raw: m.Raw})) {
					return m.Name
				}
			}
		}
	}
	return ""
}
