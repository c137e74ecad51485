package objects

import (
	"net/url"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/parts/objectview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
	"dormouse/node/view"
)

// objectForm is a form that opens below a resource or an instance, for an action that needs input.
// The URL says which one is open, as in ?write=6.
type objectForm struct {
	Do           string // name of the form's action
	Title        string
	Path         string
	Type         string // data type of the value
	Reads        bool   // read the value back after the write
	Fields       []formInput
	Ticks        []web.Choice // checkboxes for paths
	Button       string
	Danger       bool
	File         bool // the form accepts a file as the value
	CanKeep      bool // the form also offers to make the value part of the desired state
	Hint         string
	Line         string // the command that the form would send; a script keeps it current
	LineTemplate string // template of that command, with field names in braces
	Back         string
}

// formInput is a field of an objectForm.
type formInput struct {
	Name, Label, Kind, Value string
	Min, Max, Step, Pattern  string
	Options                  []web.Link // pairs of value and label
	Size                     int
}

// openForm attaches the form that the URL names to its resource or to the instance.
func (o *instanceView) openForm(v *web.Visit, object *devicetype.ListedJSON, values []platform.LastValueJSON) {
	q := v.URL.Query()
	rows := [][]resourceView{o.Rows, o.More}
	for _, list := range rows {
		for i := range list {
			row := &list[i]
			switch row.ID {
			case q.Get("write"):
				if row.Write {
					row.Form = writeForm(row, values, v.Clock)
					row.Form.File = row.definition.Type == "Opaque" && v.Can(access.BinaryWrite)
					path, err := lwm2m.ParsePath(row.Path)
					row.Form.CanKeep = err == nil && campaignview.KeepFormAddress(v) != "" &&
						campaignview.WhyNotKept(path, v.Site.Definitions(v.User.Tenant)) == ""
				}
			case q.Get("run"):
				if row.Run {
					row.Form = executeForm(row)
				}
			case q.Get("when"):
				row.Form = notificationForm(row.Name, row.Path, row.Conditions, row.Observed)
			}
			row.Form.returnTo(v.URL.Path)
		}
	}
	switch {
	case q.Has("several") && o.Instance:
		o.Form = compositeForm(o)
	case q.Has("new"):
		o.Form = createForm(object)
	case q.Has("delete") && o.Instance:
		o.Form = &objectForm{
			Do:     "run",
			Title:  "Delete " + o.Name + " " + o.Path + " on the device? Its values will be lost.",
			Path:   o.Path,
			Button: "Delete it",
			Danger: true,
			Line:   "delete " + o.Path,
		}
	case q.Get("when") == "all":
		o.Form = notificationForm(o.Name, o.Path, o.Conditions, o.Observed)
	}
	o.Form.returnTo(v.URL.Path)
}

// returnTo sets the URL to which the form returns. The form may be nil.
func (f *objectForm) returnTo(address string) {
	if f != nil {
		f.Back = address
	}
}

// newValueInput returns an input field that suits the resource's data type and range.
func newValueInput(r *devicetype.ResourceJSON, name, label, value string, c words.Clock) formInput {
	f := formInput{Name: name, Label: label, Value: value, Kind: "text", Size: 24}
	switch r.Type {
	case "Integer", "Unsigned Integer", "Unsigned", "Float":
		f.Kind = "number"
		f.Step = "1"
		f.Size = 12
		if r.Type == "Float" {
			f.Step = "any"
		}
		if m := objectview.NumberRange.FindStringSubmatch(r.Range); m != nil {
			f.Min = m[1]
			f.Max = m[2]
		}
	case "Boolean":
		f.Options = []web.Link{{Name: "true", Address: "Yes"}, {Name: "false", Address: "No"}}
	case "Time":
		f.Kind = "datetime-local"
		f.Step = "1"
		f.Value = localTime(value, c)
	case "Objlnk":
		f.Pattern = `\d+:\d+`
		f.Size = 10
	case "Opaque":
		f.Pattern = `([0-9a-fA-F]{2})*`
		f.Size = 40
	}
	return f
}

// writeForm builds the form that writes a resource, filled in with its last value. A multiple
// resource gets a field for each instance, and an empty one to add another.
func writeForm(row *resourceView, values []platform.LastValueJSON, c words.Clock) *objectForm {
	r := &row.definition
	f := &objectForm{
		Do:           "write",
		Title:        "Write " + row.Name,
		Path:         row.Path,
		Type:         r.Type,
		Reads:        row.Read,
		Button:       "Write",
		Hint:         objectview.DescribeDataType(r),
		LineTemplate: "write " + row.Path + " {value}",
	}
	if r.Type == "Opaque" {
		f.LineTemplate = "writeb " + row.Path + " {value}"
	}
	current := ""
	highest := -1
	for _, v := range values {
		instance, isInstance := strings.CutPrefix(v.Path, row.Path+"/")
		if isInstance {
			n, _ := strconv.Atoi(instance)
			highest = max(highest, n)
			f.Fields = append(f.Fields,
				newValueInput(r, "value."+instance, row.Name+" "+instance, words.ResourceText(v.Value), c))
		} else if v.Path == row.Path {
			current = words.ResourceText(v.Value)
		}
	}
	if r.Multiple {
		next := strconv.Itoa(highest + 1)
		f.Fields = append(f.Fields, newValueInput(r, "value."+next, row.Name+" "+next, "", c))
		f.Hint += " Enter one value per field. Clear a field to remove its value."
		f.LineTemplate = ""
		return f
	}
	f.Fields = []formInput{newValueInput(r, "value", "New value of "+row.Name, current, c)}
	return f
}

func executeForm(row *resourceView) *objectForm {
	warnings := view.HazardWarnings("execute "+row.Path, view.Interrupts)
	return &objectForm{
		Do:           "execute",
		Title:        "Execute " + row.Name + "?",
		Path:         row.Path,
		Button:       "Execute",
		LineTemplate: "execute " + row.Path + " {arguments}",
		Fields:       []formInput{{Name: "arguments", Label: "Arguments (optional)", Kind: "text", Size: 24}},
		Hint: strings.Join(
			append(warnings, "Write arguments in the form 0='a',1. Most resources take no arguments."), " "),
		Danger: len(warnings) > 0,
	}
}

// notificationAttributes lists the notification attributes in the order of the form.
var notificationAttributes = []struct {
	name, label string
	isPeriod    bool
}{
	{"pmin", "At most every … s", true}, {"pmax", "At least every … s", true},
	{"gt", "When above", false}, {"lt", "When below", false}, {"st", "On a change by", false},
}

// notificationForm builds the form for the notification attributes of a path, filled in with the
// current ones.
func notificationForm(name, path, conditions string, observed bool) *objectForm {
	f := &objectForm{
		Do:     "when",
		Title:  "Conditions for notifications of " + name,
		Path:   path,
		Button: "Observe with these conditions",
		Hint:   "Leave a field empty to omit that condition. The conditions apply to every observation of this path.",
	}
	if observed {
		f.Button = "Change"
	}
	current, _ := url.ParseQuery(conditions) // the server wrote these attributes, so they parse
	for _, c := range notificationAttributes {
		field := formInput{Name: c.name, Label: c.label, Kind: "text", Value: current.Get(c.name), Size: 8}
		if !c.isPeriod {
			field.Kind, field.Step = "number", "any"
		}
		f.Fields = append(f.Fields, field)
	}
	return f
}

// createForm builds the form for a new object instance, with a field for each writable single
// resource that is not opaque.
func createForm(object *devicetype.ListedJSON) *objectForm {
	path := "/" + strconv.Itoa(int(object.Object))
	f := &objectForm{
		Do: "create", Title: "Create an instance of " + objectview.ObjectName(object), Path: path, Button: "Create",
		Hint: "The device chooses the instance ID and any values that you leave empty.",
	}
	f.Fields = append(f.Fields, formInput{
		Name: "id", Label: "Number", Kind: "number", Min: "0", Max: "65534", Step: "1", Size: 8,
	})
	for _, r := range object.Resources {
		if r.Allows("W") && !r.Multiple && r.Type != "Opaque" {
			field := newValueInput(&r, "r."+strconv.Itoa(int(r.ID)), r.Name, "", words.Clock{})
			if r.Type == "Boolean" {
				field.Options = slices.Insert(field.Options, 0, web.Link{})
			}
			f.Fields = append(f.Fields, field)
		}
	}
	return f
}
