package decoder

import (
	"encoding/json"
	"slices"
	"strconv"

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
// a unit, and states given as words. They name the time field of a result that has one.
//
// An array whose times cannot be identified is left out, because its readings would all get the time of the payload.
// The result question then asks the user about it.
func Propose(output json.RawMessage, p Payload, returned []byte) (proposed json.RawMessage, question string) {
	members, _ := platform.ParseFragments(output) // nil for the default output
	timeField := findResultTime(returned, p.Arrival())
	if timeField != "" && members.Get("time") == nil {
		members = members.With("time", jsontext.AppendString(nil, timeField))
		proposed = members.Append(nil)
	}
	mostStored := 0
	for round := 0; round <= maxProposalRounds; round++ {
		candidate := members.Append(nil)
		o, err := ParseOutput(candidate)
		if err != nil {
			break
		}
		r, _, err := o.Script(p, returned)
		if err != nil {
			break
		}
		stored := r.countNumbers()
		if round > 0 && stored > mostStored {
			proposed = candidate
		}
		mostStored = max(mostStored, stored)
		lists, fields, untimed := proposeEntries(r)
		question = listing("When were the readings in these arrays taken? Let the script return a timestamp in each item, "+
			`or set "time" in output.lists`, untimed)
		if len(lists)+len(fields) == 0 {
			break
		}
		members = withEntries(withEntries(members, "lists", lists), "fields", fields)
	}
	return proposed, question
}

// countNumbers returns how many numeric readings the result has.
func (r *Result) countNumbers() (count int) {
	for _, f := range r.Fields {
		if f.hasNumber() {
			count += len(f.readings)
		}
	}
	return count
}

// proposeEntries looks for readings in the decoder result r that the current output settings do not store. It
// returns the entries to add to the settings "output.lists" and "output.fields" so that they are stored, and the
// quoted keys of the arrays whose times it cannot identify.
func proposeEntries(r *Result) (lists, fields platform.Fragments, untimed []string) {
	for _, f := range r.Fields {
		switch u := &f.unstored; {
		case len(u.arrays) > 0:
			entry, isTimed := proposeList(u.arrays, r.Arrival())
			if isTimed {
				lists = append(lists, platform.Fragment{Name: u.listKey, Raw: entry})
			} else {
				untimed = append(untimed, strconv.Quote(u.listKey))
			}
		case u.unit != "":
			fields = append(fields, platform.Fragment{Name: f.Name, Raw: textMembers("unit", u.unit)})
		case u.numbers != "":
			fields = append(fields, platform.Fragment{Name: f.Name, Raw: []byte(`{"numbers":` + u.numbers + `}`)})
		}
	}
	return lists, fields, untimed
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
