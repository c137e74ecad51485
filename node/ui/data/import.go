package data

import (
	"encoding/json"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"dormouse/node/api/access"
	"dormouse/node/client"
	"dormouse/node/service/historyimport"
	"dormouse/node/service/historyimport/source"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
	"dormouse/node/view"
)

const importPermissions = access.DataWrite | access.DataRead | access.InventoryRead

// importPage is the form that imports readings, with the result of the file that it has posted.
type importPage struct {
	Groups   []importGroup
	Switches []web.Input

	Report  *historyimport.Report
	Summary string
	File    []string // sentences about the file
	Causes  []importCause
	Plan    *web.ShownPlan // which the user must confirm before anything is stored
	Confirm string         // the address to which the form is posted to confirm it
}

// importCause is the first problem of a cause, with a sentence about the others.
type importCause struct {
	source.Problem
	Others string
}

// importGroup is a part of the form that is folded away until it is needed.
type importGroup struct {
	Title  string
	Inputs []web.Input
	IsOpen bool
}

// importGroupTitles has the title of each group, by the name of its first option.
var importGroupTitles = map[string]string{
	"deviceColumn": "Devices", "timeColumn": "Times", "valueColumn": "Values and series", "delimiter": "File format",
}

// serveImport shows and handles the form. It is not a web.FormAction, because it streams the file to the API. The query
// says which button was pressed, because a browser sends the button's own value only after the file.
func serveImport(v *web.Visit, w http.ResponseWriter) error {
	if !v.Can(importPermissions) {
		return web.NewError(http.StatusForbidden, "You do not have permission to import readings. Ask an admin.")
	}
	if web.StreamOf(v.Request) != nil {
		return nil // the form has no live parts
	}
	var page importPage
	if v.Method == http.MethodPost {
		download := newProblemsDownload(w, v.URL.Query().Has("problems"))
		err := v.StreamForm(w, func(file *multipart.Part) (err error) {
			page.Report, err = sendReadings(v, w, file, download)
			return err
		})
		if download.finish(err) {
			return nil
		}
		page.takeResult(v, err)
	}
	page.fillInputs(v.PostForm)
	v.Site.Render(w, v, web.View{Template: "import-readings", Title: "Import readings", Section: "data", Data: page})
	return nil
}

func (p *importPage) takeResult(v *web.Visit, err error) {
	if err == nil && p.Report == nil { // StreamForm has answered a repeated submission
		return
	}
	if err == nil {
		p.Summary = view.SummarizeImport(p.Report)
		p.File = view.DescribeImportFile(&p.Report.File)
		for _, c := range p.Report.Causes {
			c.First.Cause = withImportLabels(c.First.Cause)
			p.Causes = append(p.Causes, importCause{c.First, view.DescribeImportCause(c)})
		}
		return
	}
	failure := *web.AsError(err)
	failure.Message = withImportLabels(failure.Message)
	plan := failure.Plan()
	if plan == nil {
		v.FormError = &failure
		return
	}
	p.Plan = web.ShowPlan(v, plan)
	p.Confirm = v.URL.Path + "?" + url.Values{"confirm": {p.Plan.Confirmation}}.Encode()
}

// withImportLabels names the fields of the form in a message that names options.
func withImportLabels(message string) string {
	return source.RenameOptions(message, func(f source.Field) string { return "the field “" + f.Label + "”" }, view.ImportSwitches...)
}

func (p *importPage) fillInputs(typed url.Values) {
	for _, f := range source.Fields {
		if title := importGroupTitles[f.Name]; title != "" {
			p.Groups = append(p.Groups, importGroup{Title: title})
		}
		in := web.Input{Name: f.Name, Label: f.Label, Value: typed.Get(f.Name), Hint: hintOf(f)}
		if f.IsList {
			in.Type = "textarea"
			in.Hint += " Enter one in each line."
		}
		if f.Choices != nil {
			in.Options = []web.InputOption{{Label: "Not specified"}}
		}
		for _, choice := range f.Choices {
			in.Options = append(in.Options, web.InputOption{Value: choice, Label: choice})
		}
		group := &p.Groups[len(p.Groups)-1]
		group.Inputs = append(group.Inputs, in)
		group.IsOpen = group.IsOpen || in.Value != ""
	}
	for _, f := range view.ImportSwitches {
		p.Switches = append(p.Switches, web.Input{Name: f.Name, Label: f.Label, Type: "checkbox", Value: typed.Get(f.Name)})
	}
}

// hintOf turns the help text of an option into a sentence, in which the placeholder is an ordinary word.
func hintOf(f source.Field) string {
	parts := strings.Split(f.Help, "`")
	for i := 1; i < len(parts); i += 2 {
		parts[i] = strings.ToLower(parts[i])
	}
	return words.Capitalize(strings.Join(parts, "")) + "."
}

// importQuery converts the form into the parameters of the API.
func importQuery(v *web.Visit) url.Values {
	q := url.Values{}
	for _, f := range slices.Concat(source.Fields, view.ImportSwitches) {
		for line := range strings.Lines(v.PostForm.Get(f.Name)) {
			if strings.TrimSpace(line) != "" {
				q.Add(f.Name, strings.TrimSpace(line))
			}
		}
	}
	if v.URL.Query().Has("check") || v.URL.Query().Has("problems") {
		q.Set(historyimport.ParamDryRun, "true")
	}
	return q
}

// sendReadings passes the file on to the API, and waits for the report.
func sendReadings(v *web.Visit, w http.ResponseWriter, file *multipart.Part, download *problemsDownload) (*historyimport.Report, error) {
	if file == nil {
		return nil, web.InvalidInput("Choose a file first.")
	}
	v.Request = v.WithContext(client.Confirm(v.Context(), v.URL.Query()["confirm"]...))
	out := http.NewResponseController(w)
	body := io.MultiReader(file, readerFunc(func() { _ = out.SetWriteDeadline(time.Time{}) })) // the import has no time limit
	var last historyimport.Event
	err := v.PostForLines(historyimport.Path+"?"+importQuery(v).Encode(), historyimport.MediaEvents, body, func(line []byte) {
		last = historyimport.Event{}
		_ = json.Unmarshal(line, &last) // a response without a report is an error below
		if last.Problem != nil {
			download.add(*last.Problem)
		}
		if last.Progress != nil && !download.isWanted && v.Header.Get("HX-Request") != "" {
			// upload.js shows these comments, which precede the page.
			w.Header().Set("Content-Type", "text/html; charset=utf-8")
			fmt.Fprintf(w, "<!--progress %s-->\n", view.DescribeImportProgress(last.Progress))
			_ = out.Flush() // the import goes on if the browser has disconnected
		}
	})
	switch {
	case err != nil:
		return nil, err
	case last.Error != nil:
		return nil, web.InvalidInput("%s", last.Error.Message)
	case last.Report == nil:
		return nil, web.NewError(http.StatusServiceUnavailable, "The import was interrupted. Import the file again to complete it.")
	}
	return last.Report, nil
}

// problemsDownload responds with all problems of a file as CSV, in place of the page.
type problemsDownload struct {
	w        http.ResponseWriter
	isWanted bool
	file     view.ImportProblemFile
	hasBegun bool
}

func newProblemsDownload(w http.ResponseWriter, isWanted bool) *problemsDownload {
	return &problemsDownload{w: w, isWanted: isWanted, file: view.NewImportProblemFile(w)}
}

func (d *problemsDownload) add(p source.Problem) {
	if !d.isWanted {
		return
	}
	if !d.hasBegun {
		d.w.Header().Set("Content-Type", "text/csv; charset=utf-8")
		d.w.Header().Set("Content-Disposition", `attachment; filename="problems.csv"`)
		d.hasBegun = true
	}
	p.Cause = withImportLabels(p.Cause)
	_ = d.file.Add(p) // nobody is left to tell if the browser has disconnected
}

// finish ends the file after the check has ended with err, and reports whether there is a file. Without a problem, the page
// is shown instead.
func (d *problemsDownload) finish(err error) bool {
	if !d.hasBegun {
		return false
	}
	if err != nil {
		d.add(source.Problem{Cause: "INCOMPLETE: the check failed here. " + web.AsError(err).Message})
	}
	_ = d.file.Close()
	return true
}

// readerFunc is an empty reader that calls a function when it is read.
type readerFunc func()

func (f readerFunc) Read([]byte) (int, error) {
	f()
	return 0, io.EOF
}
