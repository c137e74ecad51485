package data

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode"

	"dormouse/internal/util/human"
	"dormouse/node/service/historyimport"
	"dormouse/node/service/historyimport/source"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
	"dormouse/node/view"
)

const (
	// shapeField identifies the columns to which the posted meanings belong.
	shapeField = "shape"
	// askedField lists the options that a check has asked for, although the sample may not need them.
	askedField = "asked"
	// noHeader is the value of the field headerRow for a table without a header.
	noHeader = "none"

	shownRows = 5
	// previewTimeout limits the wait for the check of a sample, which queues behind the tenant's running imports.
	previewTimeout = 5 * time.Second
)

// importForm is the part of the page that says how to read the chosen file.
type importForm struct {
	Hidden   []web.Choice
	FileName string
	Layout   []web.Input // the sheet or the delimiter, and the header
	Header   []string
	Rows     []source.OutlineRow
	IsExport bool

	Columns, Names []meaningRow // the names are those in the column of the series
	Questions      []importQuestion
	Open           []string // all that the user has yet to answer, as questions
	Folds          []web.FieldFold
	Preview        *importPreview // nil while questions are open

	sample  *source.Sample
	outline *source.Outline
	options source.Options
	series  []web.InputOption // those that the tenant has
	asked   []string
}

// importPreview is the result of checking the sample.
type importPreview struct {
	Failure  string
	Notes    []string
	Readings []previewReading
	Causes   []importCause
}

type previewReading struct {
	source.Example
	Local, UTC string
}

// loadOutline returns the posted sample, and the table in it that the posted settings name. Until the user has chosen the
// encoding that the file needs, the table is shown in the first one that fits.
func loadOutline(v *web.Visit) (*source.Sample, *source.Outline, error) {
	sample, err := source.ParseSample(v.PostForm.Get(sampleField))
	if err != nil {
		return nil, nil, err
	}
	o := source.Options{
		Encoding: v.FormText("encoding"), Delimiter: v.FormText("delimiter"), Sheet: v.PostForm.Get("sheet"), HeaderRow: v.FormText("headerRow"),
	}
	if o.HeaderRow == noHeader {
		o.Header, o.HeaderRow = "no", ""
	}
	fitting := encodingOptions(sample)
	if o.Encoding == "" && len(sample.Foreign) > 0 && len(fitting) > 0 {
		o.Encoding = fitting[0].Value
	}
	outline, err := sample.Outline(v.Context(), o)
	return sample, outline, err
}

// shapeOf returns a digest of a table's header that does not depend on the encoding.
func shapeOf(o *source.Outline) string {
	var names []string
	for _, c := range o.Columns {
		names = append(names, strings.Join(strings.FieldsFunc(c.Name, func(r rune) bool { return r > unicode.MaxASCII }), ""))
	}
	return web.DigestOf(names)
}

// loadImportForm converts the posted form into the options of an import, and finds the questions that are still open.
func loadImportForm(v *web.Visit) (*importForm, error) {
	sample, outline, err := loadOutline(v)
	if err != nil && sample != nil && v.PostForm.Has("headerRow") { // the form must stay, so that the user can choose again
		for _, name := range []string{"sheet", "delimiter", "headerRow", "encoding"} {
			v.PostForm.Del(name)
		}
		sample, outline, err = loadOutline(v)
	}
	if err != nil {
		return nil, err
	}
	f := &importForm{sample: sample, outline: outline, asked: v.PostForm[askedField], IsExport: outline.IsExport}
	general := url.Values{}
	for _, name := range slices.Concat(source.Conventions, otherOptions, []string{"device"}) {
		general.Set(name, v.FormText(name))
	}
	if general.Get("deviceBy") != string(source.ByExternalID) {
		general.Del("externalIdType")
	}
	if f.IsExport {
		general["series"] = strings.Split(web.NormalizeText(v.PostForm.Get("series")), "\n")
	}
	f.options, _ = source.ParseOptions(general) // the preview reports an invalid option
	if !f.IsExport {
		f.readMeanings(v)
	}
	f.options = outline.Options(f.options)
	f.addQuestions(v)
	return f, nil
}

// query returns the parameters of the API's import.
func (f *importForm) query(v *web.Visit) url.Values {
	q := f.options.Query()
	for _, s := range view.ImportSwitches {
		if v.PostForm.Has(s.Name) {
			q.Set(s.Name, "true")
		}
	}
	return q
}

// learnFrom adds the questions that a check has raised.
func (f *importForm) learnFrom(v *web.Visit, report *historyimport.Report) {
	for _, c := range report.Causes {
		if report.Devices == 0 || !source.Mentions(c.First.Cause, "deviceBy") { // otherwise, the names are of the right kind
			f.askAbout(c.First.Cause)
		}
	}
	for _, name := range report.File.UnknownSeries {
		f.addName(v, name)
	}
}

// askAbout shows the fields that a message of the import names.
func (f *importForm) askAbout(message string) {
	for _, field := range slices.Concat(source.Fields, view.ImportSwitches) {
		if source.Mentions(message, field.Name) && !slices.Contains(f.asked, field.Name) {
			f.asked = append(f.asked, field.Name)
		}
	}
}

// complete fills in what only the template needs.
func (f *importForm) complete(v *web.Visit) {
	if len(f.Open) == 0 {
		f.addPreview(v)
	}
	f.addLaterQuestions(v)
	f.addLayout(v)
	f.addFolds(v)
	f.FileName = v.PostForm.Get(fileNameField)
	f.Hidden = append(web.HiddenFields(v.PostForm, sampleField, fileNameField), web.Choice{Name: shapeField, Value: shapeOf(f.outline)})
	for _, name := range f.asked {
		f.Hidden = append(f.Hidden, web.Choice{Name: askedField, Value: name})
	}
	for _, c := range f.outline.Columns {
		f.Header = append(f.Header, c.Name)
	}
	for _, row := range f.outline.Rows[:min(len(f.outline.Rows), shownRows)] {
		f.Rows = append(f.Rows, source.OutlineRow{Number: row.Number, Cells: row.Cells[:len(f.Header)]})
	}
}

// addPreview has the API check the sample, so that the preview also knows about devices, stored units and the retention.
func (f *importForm) addPreview(v *web.Visit) {
	limited, cancel := web.WithTimeout(v, previewTimeout)
	defer cancel()
	q := f.query(v)
	q.Set(historyimport.ParamDryRun, "true")
	var report historyimport.Report
	err := limited.Post(historyimport.Path+"?"+q.Encode(), "application/octet-stream", strings.NewReader(v.PostForm.Get(sampleField)), &report)
	if err != nil {
		f.askAbout(web.AsError(err).Message)
		f.Preview = &importPreview{Failure: withImportLabels(web.AsError(err).Message)}
		return
	}
	f.learnFrom(v, &report)
	f.Preview = &importPreview{Notes: report.File.Notes, Causes: causesOf(v, &report)}
	for _, e := range report.File.Examples {
		at := timeOf(&e)
		f.Preview.Readings = append(f.Preview.Readings, previewReading{e, formatExact(at), formatExact(at.UTC())})
	}
}

// addLayout adds the fields that find the table in the file.
func (f *importForm) addLayout(v *web.Visit) {
	table := f.outline.Table
	list := func(name, found string, options []web.InputOption) {
		first := web.InputOption{Label: "As found: " + web.OptionLabel(options, found)}
		if v.PostForm.Get(name) != "" {
			first.Label = "Find it automatically"
		}
		f.Layout = append(f.Layout, web.Input{
			Name: name, Label: source.FieldNamed(name).Label, Value: v.PostForm.Get(name), Options: slices.Insert(options, 0, first),
		})
	}
	if len(f.sample.Sheets) > 1 {
		list("sheet", table.Sheet, plainOptions(f.sample.SheetNames()))
	}
	if table.Delimiter != "" {
		list("delimiter", table.Delimiter, plainOptions(source.FieldNamed("delimiter").Choices))
	}
	if table.Header == "" && table.HeaderRow == "" { // the file names its columns outside the rows
		return
	}
	rows := []web.InputOption{{Value: noHeader, Label: "no header"}}
	for _, row := range slices.Concat(f.outline.Titles, f.outline.Rows[:min(len(f.outline.Rows), 2*shownRows)]) {
		number := words.Number(int64(row.Number))
		rows = append(rows, web.InputOption{Value: number, Label: "row " + number + " (" + human.Clip(row.Cells[0], 24) + ")"})
	}
	list("headerRow", cmp.Or(table.HeaderRow, noHeader), rows)
}

func plainOptions(values []string) (options []web.InputOption) {
	for _, value := range values {
		options = append(options, web.InputOption{Value: value, Label: value})
	}
	return options
}

// otherOptions are the options, besides source.Conventions, that do not concern single columns.
var otherOptions = []string{"deviceBy", "externalIdType", "type"}

// addFolds adds the settings that nothing has asked for.
func (f *importForm) addFolds(v *web.Visit) {
	names := slices.Concat(otherOptions, source.Conventions)
	if f.IsExport {
		names = append(names, "series")
	}
	reading := web.FieldFold{Name: "More about reading the file"}
	for _, name := range names {
		if !f.hasField(name) {
			reading.Fields = append(reading.Fields, optionInput(v, name))
			reading.Open = reading.Open || v.FormText(name) != ""
		}
	}
	storing := web.FieldFold{Name: "Stored readings and subscriptions"}
	for _, s := range view.ImportSwitches {
		storing.Fields = append(storing.Fields, web.Input{Name: s.Name, Label: s.Label, Type: "checkbox", Value: v.PostForm.Get(s.Name), Hint: hintOf(s)})
		storing.Open = storing.Open || v.PostForm.Has(s.Name) || slices.Contains(f.asked, s.Name)
	}
	f.Folds = []web.FieldFold{reading, storing}
}

// hintOf turns the help text of an option into a sentence, in which the placeholder is an ordinary word.
func hintOf(f source.Field) string {
	parts := strings.Split(f.Help, "`")
	for i := 1; i < len(parts); i += 2 {
		parts[i] = strings.ToLower(parts[i])
	}
	return words.Capitalize(strings.Join(parts, "")) + "."
}
