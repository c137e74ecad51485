package observework

import (
	"slices"
	"strings"

	"dormouse/actors/observe"
	"dormouse/codec/lwm2m"
	"dormouse/codec/query"
)

// Attributes is the entry for the notification attributes of one path, which the server writes again after a Register.
// They are the attributes of the plan, overridden by those that users have set.
type Attributes struct {
	Path lwm2m.Path
	// Text is the query of the Write-Attributes request, such as "pmin=5&pmax=10". It also names the attributes that are
	// to be removed, without a value, until the device has removed them.
	Text    string
	Pending bool // the device needs a request
	Auto    bool // no user has asked for any of them: they belong to an observation that is Auto

	manual   string // what users have set; "" if that is all of Text, or nothing
	onDevice bool   // the device certainly has attributes on the path; this field is not stored
}

// Values returns Text without the attributes that are to be removed.
func (a *Attributes) Values() string { return AttributesText(AttributeValues(a.list())) }

// list returns Text as a list.
func (a *Attributes) list() []query.Attribute { return parseQuery(a.Text) }

// removals returns the attributes that are to be removed.
func (a *Attributes) removals() []query.Attribute {
	all := a.list()
	return Except(all, AttributeValues(all))
}

// manualList returns the attributes that users have set.
func (a *Attributes) manualList() []query.Attribute {
	if a.Auto || a.manual != "" {
		return parseQuery(a.manual)
	}
	return a.list()
}

// set replaces the request, and the list of the attributes that users have set.
func (a *Attributes) set(request, manual []query.Attribute) {
	a.Text = AttributesText(request)
	a.Auto = len(manual) == 0
	a.manual = AttributesText(manual)
	if SameAttributes(request, manual) {
		a.manual = ""
	}
}

// parseQuery parses attributes that were stored as a text such as "pmin=5&pmax=10".
func parseQuery(text string) []query.Attribute {
	if text == "" {
		return nil
	}
	list, err := query.ParseAttributes(strings.Split(text, "&"))
	if err != nil {
		return nil // the text was checked before it was stored
	}
	return list
}

// findAttributes returns the entry of the path p, or nil if there is none.
func findAttributes(entries []Attributes, p lwm2m.Path) *Attributes {
	i := slices.IndexFunc(entries, func(a Attributes) bool { return a.Path == p })
	if i < 0 {
		return nil
	}
	return &entries[i]
}

// editAttributes returns the entry of the path p for a change, and creates it if necessary. It returns nil if the
// record has no room for another entry.
func (w Work) editAttributes(p lwm2m.Path) *Attributes {
	entries := w.record().Attributes
	a := findAttributes(*entries, p)
	if a == nil {
		if len(*entries) >= observe.MaxObservations {
			return nil
		}
		*entries = append(*entries, Attributes{Path: p, Auto: true})
		a = &(*entries)[len(*entries)-1]
	}
	w.host.RecordChanged()
	return a
}

// deleteEmptyAttributes deletes the entries that set nothing, remove nothing and override nothing of the plan.
func (r Record) deleteEmptyAttributes() {
	*r.Attributes = slices.DeleteFunc(*r.Attributes, func(a Attributes) bool { return a.Text == "" && a.manual == "" })
}

// hasRejected reports whether the device has rejected a request that writes list to the path p.
func (r Record) hasRejected(p lwm2m.Path, list []query.Attribute) bool {
	return r.History.Refused(AttributesKey(p, list)) != nil
}

// confirmedAttributes returns the attributes that the device has confirmed for the path p.
func (r Record) confirmedAttributes(p lwm2m.Path) []query.Attribute {
	a := findAttributes(*r.Attributes, p)
	if a == nil || a.Pending {
		return nil
	}
	values := AttributeValues(a.list())
	if r.hasRejected(p, values) {
		return nil
	}
	return values
}

// queryAttributes returns the attributes that users have given in the commands that observe the path p.
func (r Record) queryAttributes(p lwm2m.Path) (list []query.Attribute) {
	for i := range *r.Observations {
		if o := &(*r.Observations)[i]; o.Query != "" && slices.Contains(o.Paths, p) {
			list = Combine(list, AttributeValues(parseQuery(o.Query)))
		}
	}
	return list
}

// overrides returns the attributes that must be written to the path p for users, whatever the plan has.
func (r Record) overrides(p lwm2m.Path) (manual []query.Attribute) {
	if a := findAttributes(*r.Attributes, p); a != nil {
		manual = a.manualList()
	}
	if r.TakesObserveQuery() {
		return manual
	}
	inQuery := r.queryAttributes(p)
	if len(inQuery) == 0 {
		return manual
	}
	return Override(manual, inQuery)
}

// attributesInEffect returns confirmedAttributes and overrides. Both include the attributes that the device has
// received in the query of an Observe.
func (r Record) attributesInEffect(p lwm2m.Path) (confirmed, overrides []query.Attribute) {
	if !r.TakesObserveQuery() {
		return r.confirmedAttributes(p), r.overrides(p)
	}
	inQuery := r.queryAttributes(p)
	return Combine(r.confirmedAttributes(p), inQuery), Override(r.overrides(p), inQuery)
}
