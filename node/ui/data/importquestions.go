package data

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/codec/textfile"
	"dormouse/internal/util/human"
	"dormouse/node/service/historyimport/source"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
)

// importQuestion is a setting that the file needs. It stays on the page after it has been answered.
type importQuestion struct {
	Text   string
	Inputs []web.Input
}

// importQuestions has the wording of each option as a question.
var importQuestions = map[string]string{
	"device":          "Which device do all rows belong to?",
	"encoding":        "Which spelling is right?",
	"deviceBy":        "What kind of name does the file have for a device?",
	"timeFormat":      "How are the dates written?",
	"timeZone":        "In which time zone are the times?",
	"repeatedHour":    "One hour occurs twice when the clocks go back. How does the file list it?",
	"midnight":        "Is 00:00 the start or the end of its date?",
	"startOfInterval": "Are the times the starts of intervals?",
	"decimalMark":     "What is the decimal mark?",
}

// answerLabels has the wording of the options' values, by the option and the value.
var answerLabels = map[string]map[string]string{
	"deviceBy": {"endpoint": "Its endpoint name", "id": "Its ID in dormouse", "external-id": "An external ID"},
	"timeFormat": {
		"dmy": "Day, month, year", "mdy": "Month, day, year", "ymd": "Year, month, day", "excel": "Serial dates of a spreadsheet",
		"unix": "Seconds since 1970", "unix-ms": "Milliseconds since 1970", "unix-us": "Microseconds since 1970", "unix-ns": "Nanoseconds since 1970",
	},
	"repeatedHour": {
		"first": "Once, before the clocks go back", "second": "Once, after the clocks have gone back",
		"in-order": "The whole hour twice, as in 2:00, 2:30, 2:00, 2:30", "in-pairs": "Each time twice, as in 2:00, 2:00, 2:30, 2:30",
	},
	"midnight": {"start": "The start", "end": "The end"},
	"startOfInterval": {
		"-": "No, store each value at its time", "1m": "Yes, of 1 minute", "5m": "Yes, of 5 minutes", "10m": "Yes, of 10 minutes",
		"15m": "Yes, of 15 minutes", "30m": "Yes, of 30 minutes", "1h": "Yes, of 1 hour", "2h": "Yes, of 2 hours", "4h": "Yes, of 4 hours",
		"6h": "Yes, of 6 hours", "12h": "Yes, of 12 hours", "1d": "Yes, of 1 day", "1w": "Yes, of 1 week",
		"1M": "Yes, of 1 month", "1q": "Yes, of 1 quarter", "1y": "Yes, of 1 year",
	},
	"decimalMark": {"point": "The point", "comma": "The comma"},
}

// optionInput returns the field of an option, with all of its values.
func optionInput(v *web.Visit, name string) web.Input {
	field := source.FieldNamed(name)
	in := web.Input{Name: name, Label: field.Label, Value: v.FormText(name)}
	values := field.Choices
	switch name {
	case "timeZone":
		in.Options = web.ZoneOptions(v, in.Value)
		for hours := -12; hours <= 14; hours++ {
			offset := fmt.Sprintf("%+03d:00", hours)
			in.Options = slices.DeleteFunc(in.Options, func(o web.InputOption) bool { return o.Value == offset })
			in.Options = append(in.Options, web.InputOption{Value: offset, Label: "UTC" + offset + " all year, without summer time"})
		}
	case "startOfInterval":
		values = source.UsualIntervals
		in.Hint = "An amount is stored at the end of its interval. The reading of a counter belongs to its time."
	case "series":
		in.Type, in.Hint = "textarea", "To rename a series, enter a line such as old.name=new.name."
	case "device":
		in.Hint = "If no column names the device, enter its endpoint name."
	case "externalIdType":
		in.Hint = hintOf(field)
		if v.FormText("deviceBy") == string(source.ByExternalID) {
			in.Suggestions = externalIDTypes(v)
		}
	case "type":
		in.Hint = "Queries and retention rules select readings by their type. By default, an existing series keeps its type, " +
			"and a new one gets the part of its name before the dot."
	}
	for _, value := range values {
		in.Options = append(in.Options, web.InputOption{Value: value, Label: answerLabels[name][value]})
	}
	if in.Options != nil {
		in.Options = slices.Insert(in.Options, 0, web.InputOption{Label: "Not specified"})
	}
	return in
}

// addQuestions adds what the sample leaves open.
func (f *importForm) addQuestions(v *web.Visit) {
	if len(f.sample.Foreign) > 0 {
		f.require(f.encodingInput(v))
	}
	if !f.IsExport && !f.outline.Has(source.HoldsDevice) {
		f.ask(optionInput(v, "device"))
	}
	questions := f.sample.Questions(v.Context(), f.outline, f.options)
	for _, q := range questions {
		in := questionInput(v, q)
		if q.Option == "repeatedHour" {
			f.showRepeatedRows(v, &in, questions)
		}
		f.require(in)
	}
}

// addLaterQuestions adds what a check has asked for. These may stay open, because a faulty row can also be the reason.
func (f *importForm) addLaterQuestions(v *web.Visit) {
	for _, name := range f.asked {
		switch {
		case f.hasField(name), importQuestions[name] == "":
		case name == "encoding":
			f.ask(f.encodingInput(v))
		case name == "deviceBy":
			f.ask(optionInput(v, name), optionInput(v, "externalIdType"))
		case name != "device":
			f.ask(optionInput(v, name))
		}
	}
}

func (f *importForm) ask(inputs ...web.Input) {
	f.Questions = append(f.Questions, importQuestion{importQuestions[inputs[0].Name], inputs})
}

// require asks a question without whose answer the file is not imported.
func (f *importForm) require(in web.Input) {
	f.ask(in)
	if in.Value == "" {
		f.Open = append(f.Open, importQuestions[in.Name])
	}
}

func (f *importForm) hasField(name string) bool {
	return slices.ContainsFunc(f.Questions, func(q importQuestion) bool {
		return slices.ContainsFunc(q.Inputs, func(in web.Input) bool { return in.Name == name })
	})
}

// questionInput returns the field for a question, in which each answer shows its effect.
func questionInput(v *web.Visit, q source.Question) web.Input {
	in := optionInput(v, q.Option)
	if q.Option == "timeZone" {
		in.Hint = "The times do not say in which zone they are."
		if len(q.Answers) > 0 && q.Answers[0].Example != nil {
			in.Hint = effectOf(q.Option, q.Answers[0].Example)
		}
		return in
	}
	var fitting []web.InputOption
	for _, a := range q.Answers {
		fitting = append(fitting, web.InputOption{Value: a.Value, Label: answerLabels[q.Option][a.Value], Hint: effectOf(q.Option, a.Example)})
	}
	if in.Value != "" && !slices.ContainsFunc(q.Answers, func(a source.Answer) bool { return a.Value == in.Value }) {
		fitting = append(fitting, web.InputOption{Value: in.Value, Label: cmp.Or(answerLabels[q.Option][in.Value], in.Value), Hint: "This does not fit the first rows."})
	}
	in.Type, in.Options = "radio", fitting
	return in
}

// effectOf says what an answer makes of a reading.
func effectOf(option string, e *source.Example) string {
	if e == nil || option == "repeatedHour" { // see showRepeatedRows
		return ""
	}
	at := timeOf(e)
	result := at.Format("2 January 2006, 15:04")
	switch option {
	case "decimalMark":
		result = "the value " + e.Value
		value, _ := strconv.ParseFloat(e.Value, 64) // the import has written it
		if value != math.Floor(value) {             // a reader who is used to decimal commas could take the point for a separator
			result += fmt.Sprintf(", which is between %.0f and %.0f", math.Floor(value), math.Floor(value)+1)
		}
	case "timeZone":
		result += ", which is " + at.UTC().Format("15:04") + " in UTC"
	}
	return fmt.Sprintf("Row %d gets %s.", e.Row, result)
}

func timeOf(e *source.Example) time.Time {
	at, _ := time.Parse(time.RFC3339Nano, e.Time) // the import has written it
	return at
}

// formatExact formats a time, with its seconds if it has any.
func formatExact(at time.Time) string {
	return strings.TrimSuffix(at.Format("2 Jan 2006, 15:04:05.999"), ":00")
}

func (f *importForm) encodingInput(v *web.Visit) web.Input {
	return web.Input{
		Name: "encoding", Label: source.FieldNamed("encoding").Label, Value: v.FormText("encoding"),
		Options: slices.Insert(encodingOptions(f.sample), 0, web.InputOption{Label: "Not specified"}),
		Hint:    "The file is not in Unicode, so some of its letters depend on the region in which it was saved.",
	}
}

// encodingOptions returns the encodings in which a sample is valid, each with its spelling of a cell that needs one.
func encodingOptions(s *source.Sample) (options []web.InputOption) {
	for _, e := range web.Encodings {
		_, textErr := textfile.DecodeAs(s.Text, e.Name)
		cell, cellErr := textfile.DecodeAs(s.Foreign, e.Name)
		label := e.Region + " (" + e.Name + ")"
		if len(cell) > 0 {
			label = human.Clip(strings.TrimSpace(string(cell)), 30) + " – " + label
		}
		if textErr == nil && cellErr == nil {
			options = append(options, web.InputOption{Value: e.Name, Label: label})
		}
	}
	return options
}

// externalIDTypes suggests the types of the external IDs that the first few devices have.
func externalIDTypes(v *web.Visit) []web.InputOption {
	limited, cancel := web.WithTimeout(v, web.SidebarTimeout)
	defer cancel()
	found, _ := fleetview.FindDevices(limited, "", "", maxDeviceLookups) // without suggestions, the user types the type
	var types []string
	for _, d := range found.Devices {
		var list platform.ExternalIDList
		_ = limited.Get(platform.GlobalIDsPath+"/"+d.ID+"/externalIds", nil, &list)
		for _, id := range list.IDs {
			types = append(types, id.Type)
		}
	}
	slices.Sort(types)
	return plainOptions(slices.Compact(types))
}
