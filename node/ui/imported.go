package ui

import (
	"encoding/json"
	"strconv"
	"strings"

	"dormouse/node/ui/words"
)

func init() {
	pages["devices/import/{operation}"] = page{show: showImported}
}

// importedPage is what became of a file of devices, or how far it is.
type importedPage struct {
	ID        string
	Over      bool
	Sentence  string
	Below     string
	When      words.Moment
	Bar       []barPart
	Reasons   []reason  // why lines failed, the most frequent first
	Lines     []badLine // the first of them
	More      string    // how many of how many lines are shown, "" where these are all
	Unknown   string    // columns that were passed over
	Differing string    // how many devices differ from their lines, "" for none
	Results   string    // address of the outcome of each line
	Failure   string    // why the file as a whole was given up
}

// barPart is a part of a bar, as a share of its width.
type barPart struct{ Kind, At, Width string }

// reason is one for which several lines failed.
type reason struct {
	Count, Column, Says string
}

// importProgress is the fragment dormouse_BulkRegistration of the operation that imports a file.
type importProgress struct {
	Progress, Bytes, Lines                      int64
	Created, Duplicate, Deleted, Missing, Error int64
	Updated, Differing                          int64
	UnknownColumns                              []string
	File, Results                               string
}

func showImported(v *visit) (view, error) {
	id := v.PathValue("operation")
	op, err := v.operation(id)
	if err != nil {
		return view{}, err
	}
	var progress *importProgress
	var failed []badLine
	_ = json.Unmarshal(op.Members["dormouse_BulkRegistration"], &progress) // it stays nil for other operations
	_ = json.Unmarshal(op.Members["dormouse_Results"], &failed)            // absent if no line failed
	if progress == nil {
		return view{}, &fault{Status: 404, Message: "Operation " + id + " is not about a file of devices."}
	}
	p := importedOf(op, progress, failed, v.clock)
	return view{template: "imported", title: p.Sentence, section: "devices", data: p}, nil
}

// importedOf puts it into words.
func importedOf(op *operation, b *importProgress, failed []badLine, c words.Clock) importedPage {
	p := importedPage{ID: op.ID, When: c.Moment(op.Created), Results: b.Results, Over: op.Ended(), Unknown: strings.Join(b.UnknownColumns, ", ")}
	name := b.File
	if name == "" {
		name = "The file"
	}
	by := ""
	if op.Creator != "" {
		by = ", sent by " + op.Creator
	}
	p.Below = name + by
	lines := words.Count(b.Lines, "device")
	switch {
	case !p.Over && b.Lines == 0:
		p.Sentence = "The file waits for its turn"
	case !p.Over:
		p.Sentence = words.Number(b.Lines) + " lines done, " + strconv.FormatInt(b.Progress, 10) + " % of the file"
		if b.Error > 0 {
			p.Sentence += ", " + words.Count(b.Error, "error") + " so far"
		}
	case b.Updated > 0:
		p.Sentence = words.Count(b.Updated, "device") + " updated, " + words.Number(b.Created) + " registered"
		if b.Error > 0 {
			p.Sentence += ", " + words.Count(b.Error, "line") + " to change"
		}
	case b.Error > 0:
		p.Sentence = words.Number(b.Created) + " of " + lines + " registered, " + words.Count(b.Error, "line") + " to change"
	case b.Lines == 0:
		p.Sentence = "No device was registered"
	case b.Created == b.Lines:
		p.Sentence = "All " + lines + " registered"
		if b.Lines == 1 {
			p.Sentence = "1 device registered"
		}
	default:
		p.Sentence = words.Number(b.Created) + " of " + lines + " registered"
	}
	if p.Over {
		p.Below += ", took " + words.Duration(op.Updated.Sub(op.Created))
		if len(failed) == 0 {
			p.Failure = op.FailureReason
		}
	}
	if b.Duplicate > 0 {
		p.Below += ". " + words.Number(b.Duplicate) + " were there already and stay as they are"
	}
	if b.Differing > 0 {
		p.Differing = words.Count(b.Differing, "registered device")
	}
	p.Bar = barOf(b.Created+b.Updated, b.Duplicate, b.Error, b.Progress)
	p.Reasons, p.Lines = reasonsOf(failed), failed
	if n := int64(len(failed)); n < b.Error {
		p.More = "The first " + words.Number(n) + " of " + words.Number(b.Error)
	}
	return p
}

// barOf draws what is done of a file; the lines that are left are not known, so the outcomes
// share the part of its bytes that was read.
func barOf(created, duplicate, wrong, progress int64) (bar []barPart) {
	all, at := created+duplicate+wrong, 0.0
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
		width := max(float64(part.n)*float64(progress)/float64(all), 0.3) // one of many is seen, too
		width = min(width, 100-at)
		bar = append(bar, barPart{part.kind, percent(at), percent(width)})
		at += width
	}
	return bar
}

func percent(f float64) string { return strconv.FormatFloat(f, 'f', 2, 64) + "%" }

// reasonsOf groups faults where one reason stands for several lines.
func reasonsOf(faults []badLine) (list []reason) {
	type key struct{ column, says string }
	var order []key
	count := map[key]int64{}
	for _, f := range faults {
		k := key{f.Column, f.Says()}
		if count[k]++; count[k] == 1 {
			order = append(order, k)
		}
	}
	if len(order) == len(faults) {
		return nil // the lines say it all
	}
	for len(order) > 0 {
		most := 0
		for i, k := range order {
			if count[k] > count[order[most]] {
				most = i
			}
		}
		k := order[most]
		list = append(list, reason{words.Number(count[k]), k.column, k.says})
		order = append(order[:most], order[most+1:]...)
	}
	return list
}
