package profiles

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/big"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"dormouse/actors/command"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/profile"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/objectview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
	"dormouse/node/view"
)

const (
	// maxEditedValues limits the rows of a profileEditor, so that its form stays within web.MaxFormBytes.
	maxEditedValues = 1000
	// maxOfferedResources limits the number of suggestions in the editor's field that adds a resource.
	maxOfferedResources = 300
	// quotedType marks a text that is edited as a JSON string, because an input field would drop its
	// control characters.
	quotedType = "Quoted"
)

// profileEditor is the part of a form in which a user chooses settings and their values. It has a row
// for each setting, and two fields (resource and value) that add another setting. The template
// "profile-editor" renders it.
type profileEditor struct {
	Rows            []profileRow // sorted by path
	Resource, Value string       // the input of the fields that add a setting
	Offers          []string     // the suggested resources, each as a path followed by a name

	problem     string // why Resource was rejected
	definitions *model.Registry
	devices     []registeredInstances // the object instances of the first selected devices
}

// profileRow is a resource, or one instance of a multiple resource.
type profileRow struct {
	Path       lwm2m.Path
	Name, Hint string
	Type       string // a data type or quotedType; "" if the type is inferred from Text
	Text       string
	Range      string // the range from the resource's definition
	Chosen     bool
}

// newProfileEditor returns an editor without rows. It suggests the settings of the Server and Device
// objects, and those of the objects that the first of the given devices have registered.
func newProfileEditor(v *web.Visit, devices []string) *profileEditor {
	e := &profileEditor{definitions: v.Site.Definitions(v.User.Tenant)}
	instances := []lwm2m.Path{lwm2m.NewPath(1, 0), lwm2m.NewPath(3, 0)}
	for _, id := range devices[:min(len(devices), deviceview.MaxNamed)] {
		d, err := deviceview.LoadDevice(v, id)
		if err != nil {
			continue // the form also works without suggestions
		}
		has := registeredInstances{device: d.Name}
		for _, text := range d.Registration.Objects {
			text, _, _ = strings.Cut(text, ";")
			// Instances of the Server object are left out, because they match regardless of their IDs.
			if p, err := lwm2m.ParsePath(text); err == nil && p.IsInstance() && p.Object() != 1 {
				has.paths = append(has.paths, p)
			}
		}
		instances = append(instances, has.paths...)
		e.devices = append(e.devices, has)
	}
	slices.SortFunc(instances, lwm2m.Path.Compare)
	for _, instance := range slices.Compact(instances) {
		if o := e.definitions.Object(instance.Object(), lwm2m.Version{}); o != nil {
			for _, r := range o.Resources {
				if p := instance.Child(r.ID); len(e.Offers) < maxOfferedResources &&
					campaignview.WhyNotKept(p, e.definitions) == "" {
					e.Offers = append(e.Offers, p.String()+" "+r.Name)
				}
			}
		}
	}
	return e
}

// registeredInstances lists the object instances that a device has registered, except those of the
// Server object.
type registeredInstances struct {
	device string
	paths  []lwm2m.Path
}

// warnings returns warnings about the values. They name those of the first selected devices that lack
// the object instance of a value, and say if a wrong value could disconnect a device.
func (e *profileEditor) warnings(values []profile.Setting) (list []string) {
	for _, s := range values {
		var lacking []string
		for _, d := range e.devices {
			if s.Path.Object() != 1 && len(d.paths) > 0 && !slices.Contains(d.paths, s.Path.Prefix(2)) {
				lacking = append(lacking, d.device)
			}
		}
		if lacking != nil {
			list = append(list,
				fmt.Sprintf("These devices do not have instance %s, so the value is not written to them: %s.",
					s.Path.Prefix(2), strings.Join(lacking, ", ")))
		}
		if view.IsConnectionSetting(s.Path) {
			list = append(list,
				"Devices use these settings to connect. A wrong value can disconnect them, "+
					"and the server checks only the data type and range.")
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// set adds a selected row for the path, replacing any existing row for that path. The type in the
// resource's definition overrides dataType, unless dataType is quotedType.
func (e *profileEditor) set(p lwm2m.Path, dataType, text string) *profileRow {
	row := profileRow{
		Path: p, Name: "Resource", Type: dataType, Text: text, Chosen: true,
		Hint: "No device type defines this resource.",
	}
	if r := e.definitions.Resource(p.Object(), lwm2m.Version{}, p.Resource()); r != nil {
		row.Name = r.Name
		row.Hint = objectview.DescribeDataType(&devicetype.ResourceJSON{
			Type: r.Type.String(), Range: r.Range, Units: r.Units,
		})
		row.Range = r.Range
		if dataType != quotedType && r.Type != lwm2m.KindNone {
			row.Type = r.Type.String()
		}
	}
	if strings.ContainsFunc(text, unicode.IsControl) {
		row.Type = quotedType
		row.Text = words.EncodeJSON(text)
	}
	row.Hint = cmp.Or(map[string]string{
		quotedType: "Text in quotes, as in JSON.", "Time": "A time such as 2027-01-02T03:04:05Z, or seconds since 1970.",
	}[row.Type], row.Hint)
	at, found := slices.BinarySearchFunc(e.Rows, p, func(r profileRow, p lwm2m.Path) int { return r.Path.Compare(p) })
	if !found {
		e.Rows = slices.Insert(e.Rows, at, row)
	}
	e.Rows[at] = row
	return &e.Rows[at]
}

// has reports whether a row is at or below the path.
func (e *profileEditor) has(p lwm2m.Path) bool {
	return slices.ContainsFunc(e.Rows, func(r profileRow) bool { return p.Contains(r.Path) })
}

// setProfile adds the values of a profile.
func (e *profileEditor) setProfile(p *profile.Profile) error {
	if len(p.Values) > maxEditedValues {
		return web.InvalidInput("The profile has %d values, but this form can edit at most %d. "+
			"Change the profile through the API.", len(p.Values), maxEditedValues)
	}
	for _, s := range p.Values {
		e.set(s.Path, s.Value.Kind().String(), s.Value.String())
	}
	return nil
}

// setKept adds a row for a value of a device's desired state. For a multiple resource, it adds a row
// for each resource instance.
func (e *profileEditor) setKept(p lwm2m.Path, wanted json.RawMessage) {
	var instances map[uint16]json.RawMessage
	if json.Unmarshal(wanted, &instances) == nil {
		for id, value := range instances {
			e.setKept(p.Child(id), value)
		}
	} else if wanted[0] == '"' {
		e.set(p, "String", words.ResourceText(wanted))
	} else {
		e.set(p, "", string(wanted))
	}
}

// readForm adds the rows of a posted form, and the new setting in its fields "resource" and "value".
func (e *profileEditor) readForm(form url.Values) {
	for _, path := range form["path"][:min(len(form["path"]), maxEditedValues)] {
		if p, err := lwm2m.ParsePath(path); err == nil && p.Len() >= 3 {
			e.set(p, form.Get("type"+path), form.Get("value"+path)).Chosen = slices.Contains(form["chosen"], path)
		}
	}
	resource := strings.TrimSpace(form.Get("resource"))
	value := form.Get("value")
	if resource+value == "" {
		return
	}
	p, problem := e.findResource(resource)
	if problem != "" {
		e.Resource = resource
		e.Value = value
		e.problem = problem
		return
	}
	if r := e.definitions.Resource(p.Object(), lwm2m.Version{}, p.Resource()); r != nil && r.Multiple && p.IsResource() {
		free := uint16(0)
		for e.has(p.Child(free)) {
			free++
		}
		p = p.Child(free)
	}
	e.set(p, "", value)
	// The setting has become a row. Otherwise, a form that is refilled after an error would add it again.
	form.Del("resource")
	form.Del("value")
	form.Add("path", p.String())
	form.Add("chosen", p.String())
	form.Del("type" + p.String())
	form.Set("value"+p.String(), value)
}

// findResource returns the path of the resource that the user typed. The input is either a path,
// optionally followed by a name, or the name of exactly one suggested resource. If the resource cannot
// be used, problem explains why.
func (e *profileEditor) findResource(typed string) (p lwm2m.Path, problem string) {
	named := slices.DeleteFunc(slices.Clone(e.Offers), func(offer string) bool {
		_, name, _ := strings.Cut(offer, " ")
		return !strings.EqualFold(name, typed)
	})
	if len(named) > 1 {
		return p, fmt.Sprintf("%d resources have that name. Choose one from the list, such as “%s”.", len(named),
			named[0])
	}
	path, _, _ := strings.Cut(append(named, typed)[0], " ")
	p, err := lwm2m.ParsePath(path)
	if err != nil || p.Len() < 3 {
		return p, "Choose a resource from the list, or type its path, such as /1/0/1."
	}
	return p, campaignview.WhyNotKept(p, e.definitions)
}

// values returns the values of the selected rows. The error lists all invalid fields, and its message describes the first.
func (e *profileEditor) values() (list []profile.Setting, err error) {
	var message string
	var rejected []platform.FieldError
	reject := func(field, label, reason string) {
		message = cmp.Or(message, "“"+label+"”: "+strings.TrimSuffix(reason, ".")+".")
		rejected = append(rejected, platform.FieldError{Field: field, Reason: reason})
	}
	if e.problem != "" {
		reject("resource", "Resource", e.problem)
	}
	for _, row := range e.Rows {
		if !row.Chosen {
			continue
		}
		value, err := row.parse()
		err = cmp.Or(err, row.checkRange(value))
		if err != nil {
			reject("value"+row.Path.String(), row.Name+" "+row.Path.String(), err.Error())
		}
		list = append(list, profile.Setting{Path: row.Path, Value: value})
	}
	switch {
	case rejected != nil:
		return nil, web.InvalidFields(&platform.Message{Text: message}, rejected)
	case list == nil:
		return nil, web.InvalidInput("Choose at least one setting.")
	}
	return list, nil
}

// parse converts the row's text to a value. If the row has no data type, it uses the first of these
// types that fits: integer, unsigned integer, float, Boolean and string.
func (r *profileRow) parse() (lwm2m.Value, error) {
	if r.Type == quotedType {
		var text string
		if json.Unmarshal([]byte(r.Text), &text) != nil {
			return lwm2m.Value{}, fmt.Errorf("%.40q is not a valid quoted string", r.Text)
		}
		return lwm2m.String(text), nil
	}
	kind, err := lwm2m.ParseKind(r.Type)
	if err == nil && kind != lwm2m.KindString && kind != lwm2m.KindNone {
		return command.ParseValue(kind, strings.TrimSpace(r.Text))
	}
	if r.Type == "" {
		for _, kind := range []lwm2m.Kind{lwm2m.KindInteger, lwm2m.KindUnsigned, lwm2m.KindFloat, lwm2m.KindBoolean} {
			if value, err := command.ParseValue(kind, r.Text); err == nil {
				return value, nil
			}
		}
	}
	return lwm2m.String(r.Text), nil
}

// checkRange rejects a number that is outside the range in the resource's definition. For a string, the
// range limits the length, which is not checked.
func (r *profileRow) checkRange(value lwm2m.Value) error {
	ends := objectview.NumberRange.FindStringSubmatch(r.Range)
	if ends == nil ||
		!slices.Contains([]lwm2m.Kind{lwm2m.KindInteger, lwm2m.KindUnsigned, lwm2m.KindFloat}, value.Kind()) {
		return nil
	}
	number, isFinite := new(big.Rat).SetString(value.String())
	low, _ := new(big.Rat).SetString(ends[1])
	high, _ := new(big.Rat).SetString(ends[2])
	if !isFinite || number.Cmp(low) < 0 || number.Cmp(high) > 0 {
		return fmt.Errorf("%s is outside the resource's range, %s to %s", value, ends[1], ends[2])
	}
	return nil
}

// sameValues reports whether two lists have the same values, in any order.
func sameValues(a, b []profile.Setting) bool {
	return slices.EqualFunc(profile.Resources(a), profile.Resources(b), func(a, b profile.Values) bool {
		return slices.EqualFunc(a, b, func(a, b profile.Setting) bool {
			return a.Path == b.Path &&
				string(platform.AppendValue(nil, a.Value)) == string(platform.AppendValue(nil, b.Value))
		})
	})
}
