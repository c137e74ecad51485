package objects

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/client"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/objectview"
	"dormouse/node/ui/parts/operationview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// instanceView is an object instance with its resources, as the page shows it.
type instanceView struct {
	Name, Path, About string
	Number            int
	Instance          bool // false if the device has no instance of the object
	Known             bool // the object has a definition
	Multiple          bool
	Says              web.Phrase // how old the values are
	Outcome           *operationview.RowStatus
	Observed          bool
	Unconfirmed       string // why the observation of the instance may not be active, or ""
	Rows, More        []resourceView
	Form              *objectForm // the open form that concerns the whole instance, or nil
	Conditions        string
	Composites        []compositeView
}

// resourceView is the row of a resource in an instanceView.
type resourceView struct {
	ID, Name, Path, About string
	Values                []objectview.ValueView
	Outdated              bool         // a command may have changed the value since it was reported
	Age                   words.Moment // set if the value is older than the others
	Outcome               *operationview.RowStatus
	Read, Write, Run      bool
	Observe, Observed     bool
	Unconfirmed           string // why the observation may not be active, or ""
	Since                 words.Moment
	Conditions            string
	Says                  string                   // the notification attributes as text
	AutoObserve           *operationview.RowStatus // status of the automatic observation, or nil
	Form                  *objectForm
	definition            devicetype.ResourceJSON
}

// instanceData holds the data from which an instanceView is built.
type instanceData struct {
	device       *deviceview.Device
	object       *devicetype.ListedJSON
	at           lwm2m.Path
	values       []platform.LastValueJSON
	operations   []operationview.Operation
	attributes   map[string]string
	autoObserved []api.AutoObserved
	clock        words.Clock
}

// newInstanceView builds a row for each resource. If the device has sent values but none for a
// resource, it may lack that resource. Such a row goes to More, which the page folds away.
func newInstanceView(f *instanceData) *instanceView {
	o := &instanceView{
		Name:       objectview.ObjectName(f.object),
		Path:       f.at.String(),
		About:      f.object.Description,
		Number:     int(f.object.Object),
		Instance:   f.at.IsInstance(),
		Known:      f.object.Name != "",
		Multiple:   f.object.Multiple != nil && *f.object.Multiple,
		Conditions: f.attributes[f.at.String()],
		Outcome:    operationview.RowStatusAt(f.operations, f.at, f.clock),
	}
	if !o.Instance {
		return o
	}
	if whole := f.observationOf(f.at); whole != nil {
		o.Observed = true
		o.Unconfirmed = f.whyUnconfirmed(whole)
	}
	o.Composites = f.compositeObservations()
	newest := time.Time{}
	for _, v := range f.values {
		newest = timing.Max(newest, v.Time.Time)
	}
	if !newest.IsZero() {
		o.Says = web.Phrase{
			Before: "Last values reported by the device, ", At: f.clock.Moment(newest), As: web.AsTime, After: ".",
		}
	}
	for _, r := range f.resources() {
		row := f.newRow(&r, newest)
		nothingToShow := len(row.Values) == 0 && row.Outcome == nil && !row.Run && !row.Observed &&
			row.AutoObserve == nil
		if len(f.values) > 0 && nothingToShow {
			o.More = append(o.More, row)
		} else {
			o.Rows = append(o.Rows, row)
		}
	}
	return o
}

// resources returns the resources of the object's definition, and any others that the device has
// sent values for.
func (f *instanceData) resources() []devicetype.ResourceJSON {
	list := slices.Clone(f.object.Resources)
	for _, v := range f.values {
		p, err := lwm2m.ParsePath(v.Path)
		if err != nil || p.Len() < 3 {
			continue
		}
		id := p.Resource()
		if !slices.ContainsFunc(list, func(r devicetype.ResourceJSON) bool { return r.ID == id }) {
			list = append(list, devicetype.ResourceJSON{
				ID:         id,
				Name:       "Resource " + strconv.Itoa(int(id)),
				Operations: "RW",
				Multiple:   p.IsResourceInstance(),
			})
		}
	}
	slices.SortFunc(list, func(a, b devicetype.ResourceJSON) int { return cmp.Compare(a.ID, b.ID) })
	return list
}

// staleValueAge is how much older than the newest value of its instance a value must be for its row
// to show its time.
const staleValueAge = time.Minute

// newRow builds the row of a resource, with its values, buttons, observation and last operation.
func (f *instanceData) newRow(r *devicetype.ResourceJSON, newest time.Time) resourceView {
	path := f.at.Child(r.ID)
	row := resourceView{
		ID: strconv.Itoa(int(r.ID)), Name: r.Name, Path: path.String(), About: r.Description, definition: *r,
		Read: r.Allows("R"), Write: r.Allows("W"), Run: r.Allows("E"), Observe: r.Allows("R"),
		Outcome: operationview.RowStatusAt(f.operations, path, f.clock), Conditions: f.attributes[path.String()],
	}
	row.Says = describeAttributes(row.Conditions)
	row.AutoObserve = objectview.AutoObserveStatus(f.autoObserved, path, f.clock)
	autoObserveFailed := slices.ContainsFunc(f.autoObserved, func(a api.AutoObserved) bool {
		return a.Failed() && a.Path == row.Path
	})
	if o := f.observationOf(path); o != nil && !autoObserveFailed {
		row.Observed = true
		row.Since = f.clock.Moment(o.Since)
		row.Unconfirmed = f.whyUnconfirmed(o)
	}
	for _, v := range f.values {
		p, err := lwm2m.ParsePath(v.Path)
		if err != nil || !path.Contains(p) {
			continue
		}
		shown := objectview.NewValueView(&v, r.Units, f.device.ID, f.clock)
		if p.IsResourceInstance() {
			shown.Of = strconv.Itoa(int(p.ResourceInstance()))
		}
		row.Values = append(row.Values, shown)
		row.Outdated = row.Outdated || v.Outdated
		if newest.Sub(v.Time.Time) > staleValueAge {
			row.Age = f.clock.Moment(v.Time.Time)
		}
	}
	return row
}

// whyUnconfirmed returns the reason why an observation may not be active, or "" if there is no such reason.
func (f *instanceData) whyUnconfirmed(o *client.Observation) string {
	switch {
	case !f.device.Registration.Registered:
		return "not observed until the device registers again"
	case o.Quiet:
		return "no recent notifications: the device may have lost the observation"
	case o.Pending:
		return "the device has not confirmed the observation"
	}
	return ""
}

// observationOf returns the observation of exactly this path, or nil if the device has never accepted
// one. Composite observations do not count.
func (f *instanceData) observationOf(at lwm2m.Path) *client.Observation {
	for i := range f.device.Registration.Observations {
		o := &f.device.Registration.Observations[i]
		if !o.Composite && len(o.Paths) == 1 && o.Paths[0] == at.String() && !o.Since.IsZero() {
			return o
		}
	}
	return nil
}

// describeAttributes turns attributes such as pmin=60&gt=25 into "at most every 60 s, above 25".
func describeAttributes(text string) string {
	var parts []string
	for part := range strings.SplitSeq(text, "&") {
		name, value, _ := strings.Cut(part, "=")
		if means := attributePhrases[name]; means != "" && value != "" {
			parts = append(parts, strings.Replace(means, "#", value, 1))
		}
	}
	return strings.Join(parts, ", ")
}

var attributePhrases = map[string]string{
	"pmin": "at most every # s",
	"pmax": "at least every # s",
	"gt":   "above #",
	"lt":   "below #",
	"st":   "on a change of #",
}
