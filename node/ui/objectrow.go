package ui

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/node/ui/words"
)

// shownObject is an instance of an object with its resources.
type shownObject struct {
	Name, Path, About string
	Number            int
	Instance          bool // else the device has none of it
	Known             bool // there is a definition
	Multiple          bool
	Says              phrase // how old the values are
	Fate              *shownFate
	Observed          bool
	Rows, More        []objectRow
	Form              *objectForm // about the whole instance
	Conditions        string
	Composites        []string
}

// objectRow is a resource.
type objectRow struct {
	ID, Name, Path, About string
	Values                []shownValue
	Age                   words.Moment // where it is another than that of the others
	Fate                  *shownFate
	Read, Write, Run      bool
	Observe, Observed     bool
	Since                 words.Moment
	Conditions            string
	Says                  string     // the conditions in words
	Marked                *shownFate // how it is observed, if its type marks it
	Form                  *objectForm
	definition            objectResource
}

// shownFrom is what an instance is shown from.
type shownFrom struct {
	device     *device
	object     *browsedObject
	at         lwm2m.Path
	values     []lastValue
	asked      []operation
	attributes map[string]string
	marked     []autoObserved
	clock      words.Clock
}

// objectOf makes the rows. A resource that nobody knows to be there is among More: the
// device may have it, and can be asked.
func objectOf(f *shownFrom) *shownObject {
	o := &shownObject{
		Name: objectName(f.object), Path: f.at.String(), About: f.object.Description, Number: f.object.ObjectID,
		Instance: f.at.IsInstance(), Known: f.object.Name != "", Multiple: f.object.MultipleInstances,
		Observed: f.observed(f.at) != nil, Conditions: f.attributes[f.at.String()], Fate: fateAt(f.asked, f.at, f.clock),
	}
	if !o.Instance {
		return o
	}
	o.Composites = f.composites()
	newest := time.Time{}
	for _, v := range f.values {
		if v.Time.After(newest) {
			newest = v.Time
		}
	}
	if !newest.IsZero() {
		o.Says = phrase{"Values as the device last sent them, ", f.clock.Moment(newest), asTime, "."}
	}
	for _, r := range f.resources() {
		row := f.row(&r, newest)
		if len(f.values) > 0 && len(row.Values) == 0 && row.Fate == nil && !row.Run && !row.Observed && row.Marked == nil {
			o.More = append(o.More, row)
		} else {
			o.Rows = append(o.Rows, row)
		}
	}
	return o
}

// resources are those of the definition, and what the device has beside them.
func (f *shownFrom) resources() []objectResource {
	list := slices.Clone(f.object.Resources)
	for _, v := range f.values {
		p, err := lwm2m.ParsePath(v.Path)
		if err != nil || p.Len() < 3 {
			continue
		}
		id := int(p.Resource())
		if !slices.ContainsFunc(list, func(r objectResource) bool { return r.ID == id }) {
			list = append(list, objectResource{ID: id, Name: "Resource " + strconv.Itoa(id), Operations: "RW", MultipleInstances: p.IsResourceInstance()})
		}
	}
	slices.SortFunc(list, func(a, b objectResource) int { return a.ID - b.ID })
	return list
}

// olderThan is by how much a value is older than the newest before its row says so.
const olderThan = time.Minute

func (f *shownFrom) row(r *objectResource, newest time.Time) objectRow {
	path := f.at.Child(uint16(r.ID))
	row := objectRow{
		ID: strconv.Itoa(r.ID), Name: r.Name, Path: path.String(), About: r.Description, definition: *r,
		Read: r.does("R"), Write: r.does("W"), Run: r.does("E"), Observe: r.does("R"),
		Fate: fateAt(f.asked, path, f.clock), Conditions: f.attributes[path.String()],
	}
	row.Says, row.Marked = conditionsInWords(row.Conditions), markedAt(f.marked, path, f.clock)
	if since := f.observed(path); since != nil && (row.Marked == nil || row.Marked.Kind == "") {
		row.Observed, row.Since = true, f.clock.Moment(*since)
	}
	for _, v := range f.values {
		p, err := lwm2m.ParsePath(v.Path)
		if err != nil || !path.Contains(p) {
			continue
		}
		shown := showValue(&v, r.Units, f.device.ID, f.clock)
		if p.IsResourceInstance() {
			shown.Of = strconv.Itoa(int(p.ResourceInstance()))
		}
		row.Values = append(row.Values, shown)
		if newest.Sub(v.Time) > olderThan {
			row.Age = f.clock.Moment(v.Time)
		}
	}
	return row
}

// observed says since when a path is observed by itself, nil where it is not.
func (f *shownFrom) observed(at lwm2m.Path) *time.Time {
	for i := range f.device.Registration.Observations {
		if o := &f.device.Registration.Observations[i]; !o.Composite && len(o.Paths) == 1 && o.Paths[0] == at.String() && !o.Since.IsZero() {
			return &o.Since
		}
	}
	return nil
}

// conditionsInWords is pmin=60&gt=25 as people read it.
func conditionsInWords(text string) string {
	var said []string
	for part := range strings.SplitSeq(text, "&") {
		name, value, _ := strings.Cut(part, "=")
		if means := conditionWords[name]; means != "" && value != "" {
			said = append(said, strings.Replace(means, "#", value, 1))
		}
	}
	return strings.Join(said, ", ")
}

var conditionWords = map[string]string{
	"pmin": "at most every # s", "pmax": "at least every # s", "gt": "above #", "lt": "below #", "st": "on a change by #",
}
