package registration

import (
	"cmp"
	"encoding/json"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"

	"dormouse/actors/connector"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/ui/parts/operationview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// importResultPage shows the progress or the result of an import.
type importResultPage struct {
	Ended     bool
	Sentence  string
	Below     string
	When      words.Moment
	Bar       []web.BarSegment
	Reasons   []failureGroup  // why lines failed, the most frequent first
	Lines     []api.FileFault // the first failed lines
	More      string          // such as "The first 100 of 250", or "" if all failed lines are shown
	Unknown   string          // columns that the import ignored
	Warnings  []string        // warnings about cells that the import ignored
	Differing string          // how many existing devices differ from their lines in the file, "" for none
	Results   string          // link to the file with the outcome of each line
	Failure   string          // why the whole import failed

	IsWorkbook bool // the browser cannot copy the failed lines out of the file
}

// failureGroup is a failure reason with the number of lines that have it.
type failureGroup struct {
	Count, Column, Says string
}

// showImportResult shows the progress or the result of an import. It responds with 404 if the operation
// is not an import.
func showImportResult(v *web.Visit) (web.View, error) {
	id := v.PathValue("operation")
	op, err := operationview.Load(v, id)
	if err != nil {
		return web.View{}, err
	}
	var progress *connector.BulkProgress
	var failed []api.FileFault
	_ = json.Unmarshal(op.Members[connector.BulkName], &progress) // it stays nil for other operations
	_ = json.Unmarshal(op.Members["dormouse_Results"], &failed)   // absent if no line failed
	if progress == nil {
		return web.View{}, web.NewError(http.StatusNotFound, "Operation "+id+" is not a device import.")
	}
	p := newImportResultPage(op, progress, failed, v.Clock)
	return web.View{Template: "import-result", Title: p.Sentence, Section: "devices", Data: p}, nil
}

// newImportResultPage describes the progress or the result of an import. The argument failed holds only
// the first failed lines of the file.
func newImportResultPage(
	op *operationview.Operation, done *connector.BulkProgress, failed []api.FileFault, c words.Clock,
) importResultPage {
	p := importResultPage{
		When: c.Moment(op.Created), Results: done.Results, Ended: op.Ended(),
		Unknown: strings.Join(done.UnknownColumns, ", "),
	}
	p.Warnings = done.Warnings
	p.IsWorkbook = strings.HasPrefix(strings.ToLower(path.Ext(done.File)), ".xls")
	name := cmp.Or(done.File, "The file")
	by := ""
	if op.Creator != "" {
		by = ", sent by " + op.Creator
	}
	p.Below = name + by
	lines := words.Count(done.Lines, "device")
	switch {
	case !p.Ended && done.Lines == 0:
		p.Sentence = "The file is queued for import"
	case !p.Ended:
		p.Sentence = words.Number(done.Lines) + " lines done, " + strconv.Itoa(done.Progress) + " % of the file"
		if done.Error > 0 {
			p.Sentence += ", " + words.Count(done.Error, "error") + " so far"
		}
	case done.Updated > 0:
		p.Sentence = words.Count(done.Updated, "device") + " updated, " + words.Number(done.Created) + " added"
		if done.Error > 0 {
			p.Sentence += ", " + words.Count(done.Error, "line") + " to fix"
		}
	case done.Error > 0:
		p.Sentence = words.Number(done.Created) + " of " + lines + " added, " + words.Count(done.Error, "line") +
			" to fix"
	case done.Lines == 0:
		p.Sentence = "No device was added"
	case done.Created == done.Lines:
		p.Sentence = "All " + lines + " added"
		if done.Lines == 1 {
			p.Sentence = "1 device added"
		}
	default:
		p.Sentence = words.Number(done.Created) + " of " + lines + " added"
	}
	if p.Ended {
		p.Below += ", took " + human.Duration(op.Updated.Sub(op.Created))
		if len(failed) == 0 {
			p.Failure = op.FailureReason
		}
	}
	if done.Duplicate > 0 {
		p.Below += ". " + words.Number(done.Duplicate) + " already existed and were not changed"
	}
	if done.Differing > 0 {
		p.Differing = words.Count(done.Differing, "existing device")
	}
	p.Bar = importBar(done.Created+done.Updated, done.Duplicate, done.Error, int64(done.Progress))
	p.Reasons = groupFailures(failed)
	p.Lines = failed
	if n := int64(len(failed)); n < done.Error {
		p.More = "The first " + words.Number(n) + " of " + words.Number(done.Error)
	}
	return p
}

// importBar draws the progress bar. The number of remaining lines is unknown, so the three outcomes
// share a width that equals the percentage of bytes read.
func importBar(created, duplicate, wrong, progress int64) (bar []web.BarSegment) {
	all := created + duplicate + wrong
	at := 0.0
	if all == 0 {
		return nil
	}
	for _, part := range []struct {
		kind string
		n    int64
	}{{"f-ok", created}, {"f-idle", duplicate}, {"f-bad", wrong}} {
		if part.n == 0 {
			continue
		}
		width := max(float64(part.n)*float64(progress)/float64(all), 0.3) // keep a tiny share visible
		width = min(width, 100-at)
		bar = append(bar, web.BarSegment{
			Kind: part.kind, X: web.BarPercent(at), Width: web.BarPercent(width),
		})
		at += width
	}
	return bar
}

// groupFailures counts the failed lines by column and reason, the commonest first. It returns nil
// if no two lines share a reason.
func groupFailures(faults []api.FileFault) (list []failureGroup) {
	type key struct{ column, says string }
	var order []key
	count := map[key]int64{}
	for _, f := range faults {
		k := key{f.Column, words.Capitalize(f.Reason)}
		count[k]++
		if count[k] == 1 {
			order = append(order, k)
		}
	}
	if len(order) == len(faults) {
		return nil // groups would only repeat the lines
	}
	slices.SortStableFunc(order, func(a, b key) int { return cmp.Compare(count[b], count[a]) })
	for _, k := range order {
		list = append(list, failureGroup{words.Number(count[k]), k.column, k.says})
	}
	return list
}
