package data

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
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
	"dormouse/node/view"
)

const importPermissions = access.DataWrite | access.DataRead | access.InventoryRead

// The page keeps no file. It takes a sample of the chosen file, carries that in a hidden field, and shows on it what the
// settings do. Only the check and the import need the file again, which a browser with scripts still has.
const (
	sampleField   = "sample"
	fileNameField = "file-name"
)

// importPage is the form that imports readings, with the result of the file that it has posted.
type importPage struct {
	Form *importForm // nil until a file has been chosen

	Report  *historyimport.Report
	Summary string
	File    []string // sentences about the file
	Causes  []importCause
	Charts  []web.Link
	Plan    *web.ShownPlan // which the user must confirm before anything is stored
	Confirm string         // the address to which the form is posted to confirm it
}

// importCause is the first problem of a cause, with a sentence about the others.
type importCause struct {
	source.Problem
	Others string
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
		err := v.StreamForm(w, func(file *multipart.Part) error { return page.handle(v, w, file, download) })
		if download.finish(err) {
			return nil
		}
		page.takeResult(v, err)
	}
	v.Site.Render(w, v, web.View{Template: "import-readings", Title: "Import readings", Section: "data", Data: page})
	return nil
}

// handle does what the pressed button says, unless the file is not the one whose rows the user has seen.
func (p *importPage) handle(v *web.Visit, w http.ResponseWriter, file *multipart.Part, download *problemsDownload) (err error) {
	pressed := v.URL.Query()
	hadSample := v.PostForm.Get(sampleField) != ""
	isNew := file != nil && (pressed.Has("new") || !hadSample || file.FileName() != v.PostForm.Get(fileNameField))
	switch {
	case isNew:
		err = takeSample(v, file)
	case !hadSample:
		err = web.InvalidInput("Choose a file first.")
	}
	if err != nil {
		return err
	}
	p.Form, err = loadImportForm(v)
	switch {
	case err != nil, pressed.Has("new"), pressed.Has("preview"), !hadSample:
		return err
	case isNew:
		return web.InvalidInput("Nothing has been done, because this is another file. The page now shows its first rows.")
	case len(p.Form.Open) > 0:
		return web.InvalidInput("Answer the open questions first. %s", strings.Join(p.Form.Open, " "))
	case file == nil:
		return web.InvalidInput("Choose the file again. The page has kept only its first rows, and your settings.")
	}
	query := p.Form.query(v)
	if pressed.Has("check") || pressed.Has("problems") {
		query.Set(historyimport.ParamDryRun, "true")
	}
	p.Report, err = sendReadings(v, w, file, query, download)
	return err
}

// takeSample puts the sample of a file into the posted form. It keeps the settings if the file has the same columns as the
// previous one, but the encoding only if the file needs one and is valid in it.
func takeSample(v *web.Visit, file *multipart.Part) error {
	var report historyimport.Report
	err := v.Post(historyimport.Path+"?"+historyimport.ParamSample+"=true", "application/octet-stream", file, &report)
	if err != nil {
		v.PostForm.Del(sampleField)
		return err
	}
	v.PostForm.Set(sampleField, report.Sample)
	v.PostForm.Set(fileNameField, file.FileName())
	encoding := v.PostForm.Get("encoding")
	v.PostForm.Del("encoding")
	v.PostForm.Del(askedField)
	sample, outline, err := loadOutline(v)
	if err != nil || shapeOf(outline) != v.PostForm.Get(shapeField) {
		kept := []string{"proof", "submission", sampleField, fileNameField}
		maps.DeleteFunc(v.PostForm, func(name string, _ []string) bool { return !slices.Contains(kept, name) })
		return nil
	}
	isChosen := func(o web.InputOption) bool { return o.Value == encoding }
	if len(sample.Foreign) > 0 && slices.ContainsFunc(encodingOptions(sample), isChosen) {
		v.PostForm.Set("encoding", encoding)
	}
	return nil
}

func (p *importPage) takeResult(v *web.Visit, err error) {
	if err != nil {
		p.takeFailure(v, *web.AsError(err))
	}
	if p.Report != nil {
		p.Summary = view.SummarizeImport(p.Report)
		p.File = view.DescribeImportFile(&p.Report.File)
		p.Causes = causesOf(v, p.Report)
		p.Charts = chartsOf(v, p.Report)
		p.Form.learnFrom(v, p.Report)
	}
	if p.Form != nil {
		p.Form.complete(v)
	}
}

func (p *importPage) takeFailure(v *web.Visit, failure web.Error) {
	plan := failure.Plan()
	if plan != nil {
		p.Plan = web.ShowPlan(v, plan)
		p.Confirm = v.URL.Path + "?" + url.Values{"confirm": {p.Plan.Confirmation}}.Encode()
		return
	}
	if p.Form != nil {
		p.Form.askAbout(failure.Message)
	}
	failure.Message = withImportLabels(failure.Message)
	v.FormError = &failure
}

func causesOf(v *web.Visit, report *historyimport.Report) (all []importCause) {
	for _, c := range report.Causes {
		c.First.Cause = v.Clock.LocalTimes(wordProblem(c.First))
		if c.First.Code == source.UnknownDevice {
			c.First.Cause = cmp.Or(explainUnknownDevice(v, c.First.Device), c.First.Cause)
		}
		all = append(all, importCause{c.First, view.DescribeImportCause(c)})
	}
	return all
}

// chartsOf returns a link for each series that an import has stored or found, to its chart over the time of the file.
func chartsOf(v *web.Visit, report *historyimport.Report) (links []web.Link) {
	e := report.Extent
	if report.DryRun || report.Added+report.Present == 0 {
		return nil
	}
	margin := max(e.To.Sub(e.From)/50, time.Minute)
	q := web.NonEmptyQuery("from", e.From.Add(-margin).Format(time.RFC3339), "to", e.To.Add(margin).Format(time.RFC3339))
	if len(e.Sources) == report.Devices {
		q.Set("q", "id:"+strings.Join(e.Sources, ","))
	}
	for _, name := range e.Series {
		links = append(links, web.Link{Name: "Chart of " + name, Address: web.DataURL(q, "series", name)})
	}
	return links
}

// wordProblem returns the cause of a problem in the terms of the form.
func wordProblem(p source.Problem) string {
	if p.Code != source.NoTimeOfDay {
		return withImportLabels(p.Cause)
	}
	return fmt.Sprintf("the date has no time of day: if another column has it, give that column the meaning “%s” and the dates the "+
		"meaning “%s”, and otherwise give the dates the meaning “%s”", roleLabel(source.HoldsClock), roleLabel(source.HoldsDate), roleLabel(source.HoldsOnlyDate))
}

func roleLabel(role source.Role) string {
	return web.OptionLabel(slices.Concat(columnRoles, rowRoles), string(role))
}

// withImportLabels names the fields of the form in a message that names options.
func withImportLabels(message string) string {
	return source.RenameOptions(message, func(f source.Field) string {
		role, isColumn := roleOfOption[f.Name]
		if isColumn {
			return "the meaning “" + roleLabel(role) + "”"
		}
		if f.Name == "series" {
			return "the list of series"
		}
		return "the field “" + f.Label + "”"
	}, view.ImportSwitches...)
}

// sendReadings passes the file on to the API, and waits for the report.
func sendReadings(v *web.Visit, w http.ResponseWriter, file io.Reader, query url.Values, download *problemsDownload) (*historyimport.Report, error) {
	v.Request = v.WithContext(client.Confirm(v.Context(), v.URL.Query()["confirm"]...))
	out := http.NewResponseController(w)
	body := io.MultiReader(file, readerFunc(func() { _ = out.SetWriteDeadline(time.Time{}) })) // the import has no time limit
	var last historyimport.Event
	err := v.PostForLines(historyimport.Path+"?"+query.Encode(), historyimport.MediaEvents, body, func(line []byte) {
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
	p.Cause = wordProblem(p)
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
