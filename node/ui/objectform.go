package ui

import (
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"dormouse/actors/access"
	"dormouse/node/ui/words"
)

// objectForm is the row that opens below a resource, or the instance, for what needs more
// than a click. Which one is open stands in the address: ?write=6.
type objectForm struct {
	Do     string // the act
	Title  string
	Path   string
	Type   string // of a value
	Reads  bool   // the value is read back
	Fields []formInput
	Ticks  []choice // paths to choose among
	Button string
	Danger bool
	File   bool // bytes may come from a file
	Hint   string
	Line   string // the command as it is now; scripts keep it so
	Shape  string // of the command, with the fields' names in braces
	Back   string
}

// formInput is a field with the type that fits.
type formInput struct {
	Name, Label, Kind, Mode, Value string
	Min, Max, Step, Pattern        string
	Options                        []named // value and word
	Size                           int
	Area                           bool
}

// open opens the form that the address names.
func (o *shownObject) open(v *visit, of *browsedObject, values []lastValue) {
	q := v.URL.Query()
	rows := [][]objectRow{o.Rows, o.More}
	for _, list := range rows {
		for i := range list {
			row := &list[i]
			switch row.ID {
			case q.Get("write"):
				if row.Write {
					row.Form = writeForm(row, values, v.clock)
					row.Form.File = row.definition.Type == "Opaque" && v.can(access.BinaryWrite)
				}
			case q.Get("run"):
				if row.Run {
					row.Form = runForm(row)
				}
			case q.Get("when"):
				row.Form = whenForm(row.Name, row.Path, row.Conditions, row.Observed)
			}
			row.Form.keep(v)
		}
	}
	switch {
	case q.Has("several") && o.Instance:
		o.Form = compositeForm(o)
	case q.Has("new"):
		o.Form = createForm(of)
	case q.Has("delete") && o.Instance:
		o.Form = &objectForm{
			Do: "run", Title: "Delete " + o.Name + " " + o.Path + " at the device? What it holds is lost.", Path: o.Path, Button: "Delete it",
			Danger: true, Line: "delete " + o.Path,
		}
	case q.Get("when") == "all":
		o.Form = whenForm(o.Name, o.Path, o.Conditions, o.Observed)
	}
	o.Form.keep(v)
}

// keep puts back what was typed into a form that failed.
func (f *objectForm) keep(v *visit) {
	if f == nil {
		return
	}
	f.Back = v.URL.Path
	for i := range f.Fields {
		if typed, is := v.PostForm[f.Fields[i].Name]; is && v.fault != nil && v.PostFormValue("path") == f.Path {
			f.Fields[i].Value = typed[0]
		}
	}
}

var numberRange = regexp.MustCompile(`^(-?\d+(?:\.\d+)?)(?:\.\.|-)(-?\d+(?:\.\d+)?)$`)

// fieldFor is the field that fits a data type.
func fieldFor(r *objectResource, name, label, value string, c words.Clock) formInput {
	f := formInput{Name: name, Label: label, Value: value, Kind: "text", Size: 24}
	switch r.Type {
	case "Integer", "Unsigned Integer", "Unsigned", "Float":
		f.Kind, f.Step, f.Size = "number", "1", 12
		if r.Type == "Float" {
			f.Step = "any"
		}
		if m := numberRange.FindStringSubmatch(r.Range); m != nil {
			f.Min, f.Max = m[1], m[2]
		}
	case "Boolean":
		f.Options = []named{{"true", "Yes"}, {"false", "No"}}
	case "Time":
		f.Kind, f.Step, f.Value = "datetime-local", "1", localTime(value, c)
	case "Objlnk":
		f.Pattern, f.Size = `\d+:\d+`, 10
	case "Opaque":
		f.Pattern, f.Size = `([0-9a-fA-F]{2})*`, 40
	}
	return f
}

func writeForm(row *objectRow, values []lastValue, c words.Clock) *objectForm {
	r := &row.definition
	f := &objectForm{
		Do: "write", Title: "Write " + row.Name, Path: row.Path, Type: r.Type, Reads: row.Read, Button: "Write", Hint: typeInWords(r),
		Shape: "write " + row.Path + " {value}",
	}
	if r.Type == "Opaque" {
		f.Shape = "writeb " + row.Path + " {value}"
	}
	now := ""
	highest := -1
	for _, v := range values {
		of, is := strings.CutPrefix(v.Path, row.Path+"/")
		if is {
			n, _ := strconv.Atoi(of)
			highest = max(highest, n)
			f.Fields = append(f.Fields, fieldFor(r, "value."+of, row.Name+" "+of, plain(v.Value), c))
		} else if v.Path == row.Path {
			now = plain(v.Value)
		}
	}
	if r.MultipleInstances {
		next := strconv.Itoa(highest + 1)
		f.Fields = append(f.Fields, fieldFor(r, "value."+next, row.Name+" "+next, "", c))
		f.Hint += " One field for each value; what is left empty goes."
		f.Shape = ""
		return f
	}
	f.Fields = []formInput{fieldFor(r, "value", "New value of "+row.Name, now, c)}
	return f
}

// typeInWords is "Integer, 1 to 1000." as a hint.
func typeInWords(r *objectResource) string {
	text := map[string]string{
		"": "Of a type that nobody knows: it goes as typed", "Time": "Time, in your zone", "Opaque": "Bytes, two hex digits each",
		"Objlnk": "Object and instance, like 3:0", "Boolean": "Yes or no", "String": "Text",
	}[r.Type]
	if text == "" {
		text = r.Type
	}
	if m := numberRange.FindStringSubmatch(r.Range); m != nil {
		text += ", " + m[1] + " to " + m[2]
	} else if r.Range != "" {
		text += ", " + r.Range
	}
	if r.Units != "" {
		text += ", in " + unitInWords(r.Units)
	}
	return text + "."
}

func runForm(row *objectRow) *objectForm {
	return &objectForm{
		Do: "execute", Title: "Execute " + row.Name + "?", Path: row.Path, Button: "Execute", Shape: "execute " + row.Path + " {arguments}",
		Fields: []formInput{{Name: "arguments", Label: "Arguments, if it takes any", Kind: "text", Size: 24}},
		Hint:   "Arguments are like 0='a',1. Most take none.",
	}
}

// conditionNames are the attributes of notifications, in their order.
var conditionNames = []struct{ name, label string }{
	{"pmin", "At most every … s"}, {"pmax", "At least every … s"}, {"gt", "When above"}, {"lt", "When below"}, {"st", "On a change by"},
}

func whenForm(name, path, conditions string, observed bool) *objectForm {
	f := &objectForm{
		Do: "when", Title: "When the device tells of " + name, Path: path, Button: "Observe so",
		Hint: "An empty field is no condition. They hold for all that is observed there.",
	}
	if observed {
		f.Button = "Change"
	}
	now, _ := url.ParseQuery(conditions) // what devices were sent
	for _, c := range conditionNames {
		f.Fields = append(f.Fields, formInput{Name: c.name, Label: c.label, Kind: "number", Step: "any", Value: now.Get(c.name), Size: 8})
	}
	return f
}

// createForm has a field for each resource that can be written.
func createForm(of *browsedObject) *objectForm {
	path := "/" + strconv.Itoa(of.ObjectID)
	f := &objectForm{
		Do: "create", Title: "Create an instance of " + objectName(of), Path: path, Button: "Create",
		Hint: "The device chooses a number where you give none, and what is left empty it sets by itself.",
	}
	f.Fields = append(f.Fields, formInput{Name: "id", Label: "Number", Kind: "number", Min: "0", Max: "65534", Step: "1", Size: 8})
	for _, r := range of.Resources {
		if r.does("W") && !r.MultipleInstances && r.Type != "Opaque" {
			field := fieldFor(&r, "r."+strconv.Itoa(r.ID), r.Name, "", words.Clock{})
			if r.Type == "Boolean" {
				field.Options = slices.Insert(field.Options, 0, named{})
			}
			f.Fields = append(f.Fields, field)
		}
	}
	return f
}
