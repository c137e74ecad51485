package devicecheck

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"dormouse/codec/trace"
)

// Report contains the results of one test run against one device.
type Report struct {
	Endpoint     string    `json:"endpoint"`
	Version      string    `json:"lwm2mVersion"`
	Manufacturer string    `json:"manufacturer,omitempty"`
	Model        string    `json:"model,omitempty"`
	Firmware     string    `json:"firmware,omitempty"`
	Started      time.Time `json:"started"`
	Aborted      string    `json:"aborted,omitempty"` // why the run ended early
	Results      []Result  `json:"results"`
}

// NewReport returns the empty report of a run that begins now.
func NewReport() Report {
	return Report{Started: time.Now().UTC().Truncate(time.Second), Results: []Result{}}
}

// Outcome states whether a test case passed, failed or was skipped.
type Outcome string

// These are the possible outcomes of a test case.
const (
	Passed  Outcome = "passed"
	Failed  Outcome = "failed"
	Skipped Outcome = "skipped"
)

// Result contains the outcome of one test case, with the details of a failure and the messages that
// were exchanged.
type Result struct {
	Case      int               `json:"case"`
	Title     string            `json:"title"`
	Outcome   Outcome           `json:"outcome"`
	Reason    string            `json:"reason,omitempty"` // why the case was skipped
	Step      string            `json:"step,omitempty"`   // the step at which the case failed
	Expected  string            `json:"expected,omitempty"`
	Got       string            `json:"got,omitempty"`
	NotUndone []string          `json:"notUndone,omitempty"` // the previous state, for each change that could not be undone
	Exchanges []trace.Explained `json:"exchanges,omitempty"`
	Duration  time.Duration     `json:"-"`
}

// With returns the IDs of the test cases that had the outcome o.
func (r *Report) With(o Outcome) (cases []int) {
	for _, result := range r.Results {
		if result.Outcome == o {
			cases = append(cases, result.Case)
		}
	}
	return cases
}

// Clean reports whether no test case failed and all changes to the device were undone.
func (r *Report) Clean() bool {
	return !slices.ContainsFunc(r.Results, func(r Result) bool { return r.Outcome == Failed || len(r.NotUndone) > 0 })
}

// ErrNothingRan is the error of a run that has skipped all of its test cases, and so says nothing about the device.
var ErrNothingRan = errors.New("no test case could be executed, because all of them were skipped")

// Line formats the result as one line of text with the outcome, the case's ID and title, and the reason
// for a skip.
func (r Result) Line() string {
	word := map[Outcome]string{Passed: "pass", Failed: "FAIL", Skipped: "skip"}[r.Outcome]
	line := fmt.Sprintf("%s  %4d  %s", word, r.Case, r.Title)
	if r.Reason != "" {
		line = fmt.Sprintf("%-58s %s", line, r.Reason)
	}
	return printable(line)
}

// page builds text for a terminal. It replaces unprintable characters, so that data from a device
// cannot inject control codes.
type page struct{ strings.Builder }

func (p *page) line(format string, args ...any) {
	p.WriteString(strings.TrimRight(printable(fmt.Sprintf(format, args...)), " ") + "\n")
}

func printable(s string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsGraphic(r) {
			return r
		}
		return unicode.ReplacementChar
	}, s)
}

// Details returns the text that follows the one-line results: each failure with its messages, and a
// summary of the run. If verbose is true, the messages of the other cases are included too.
func (r *Report) Details(verbose bool) string {
	var p page
	for _, result := range r.Results {
		if result.Outcome == Failed || verbose && len(result.Exchanges) > 0 {
			p.result(result, verbose)
		}
	}
	p.line("")
	for _, result := range r.Results {
		for _, what := range result.NotUndone {
			p.line("NOT UNDONE: before case %d, %s", result.Case, what)
		}
	}
	p.line("%s: LwM2M %s, manufacturer %q, model %q, firmware %q", r.Endpoint, r.Version, r.Manufacturer, r.Model, r.Firmware)
	p.line("%s: %d passed, %d failed, %d skipped", r.Started.Format("2006-01-02 15:04 UTC"),
		len(r.With(Passed)), len(r.With(Failed)), len(r.With(Skipped)))
	return p.String()
}

// detailedExchanges is the number of message exchanges before a test failure that the report shows byte by byte.
const detailedExchanges = 2

// result writes the details of one case: the failed step, if any, and the exchanges.
func (p *page) result(r Result, verbose bool) {
	p.line("")
	p.line("%s", r.Line())
	if r.Outcome == Failed {
		p.line("  step      %s", r.Step)
		p.line("  expected  %s", r.Expected)
		p.line("  got       %s", r.Got)
	}
	for i, x := range r.Exchanges {
		_, clock, _ := strings.Cut(x.Time, "T")
		p.line("  %s %s", clock, strings.Join(strings.Fields(fmt.Sprintln(x.What, x.Path, x.Detail, x.Code, x.Answer)), " "))
		if verbose || i >= len(r.Exchanges)-detailedExchanges {
			for _, m := range x.Messages {
				p.message(m)
			}
		}
	}
}

// message writes the bytes of a CoAP message in hexadecimal, with the meaning of each part next to it.
func (p *page) message(m trace.Shown) {
	const width = 32 // hex digits
	from := m.From
	for _, part := range m.Parts {
		for digits, text := part.Hex, part.Text; digits != ""; digits = digits[min(width, len(digits)):] {
			p.line("    %-6s  %-*.*s  %s", from, width, width, digits, text)
			from = ""
			text = ""
		}
	}
}
