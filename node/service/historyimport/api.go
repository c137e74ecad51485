package historyimport

import (
	"slices"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/causes"
	"dormouse/node/service/historyimport/source"
)

// Path is the route to which a file is posted. The body is the file itself, and the query has the source.Options and the
// parameters below. The response is a [Report], or a line with an [Event] for each step if the client accepts [MediaEvents].
const Path = "/measurement/measurements/import"

// MediaEvents is the media type of a response that consists of events.
const MediaEvents = "application/x-ndjson"

// The names of the boolean query parameters that set the fields of a [Request].
const (
	ParamDryRun     = "dryRun"
	ParamReplace    = "replace"
	ParamNotify     = "notify"
	ParamOtherUnits = "otherUnits"
	ParamOtherCase  = "otherCase"
	ParamSample     = "sample"
)

// EffectReplace is the code with which a user confirms that stored values are replaced.
const EffectReplace = "replace-readings"

// Request says how a file is imported.
type Request struct {
	Source     source.Options
	DryRun     bool // nothing is stored, but the report is the same
	Replace    bool // values that differ from the stored ones replace them, after a confirmation
	Notify     bool // the readings go to subscriptions and streams
	OtherUnits bool // a series may get readings in a unit other than its own
	OtherCase  bool // a device may get a series whose name differs from that of another only in upper and lower case
	Sample     bool // nothing is read but the first rows, and the report has only those
}

// MaxListedProblems is the number of problems that a Report lists at most.
const MaxListedProblems = 1000

// Totals counts what has become of the readings of a file.
type Totals struct {
	Readings int `json:"readings"` // those that could be read
	Devices  int `json:"devices"`  // those that were found
	Added    int `json:"added"`    // readings that were stored, including those that replace others
	Present  int `json:"present"`  // readings that were stored already
	Replaced int `json:"replaced"` // stored values that were removed
	Problems int `json:"problems"` // rows and readings that were not imported
}

// Report is the result of an import that has run to its end. The import has failed in part if it has problems.
type Report struct {
	DryRun bool `json:"dryRun"`
	Totals
	File source.Description `json:"file"`
	// FirstProblems has up to MaxListedProblems problems, in the order of their rows.
	FirstProblems []source.Problem `json:"firstProblems"`
	// Causes has each cause of the problems once, in the order of their first rows.
	Causes []Cause `json:"causes"`
	// Extent is omitted if the file has no reading of a known device.
	Extent Extent `json:"extent,omitzero"`
	// Sample is an encoded source.Sample, if the request has asked for one.
	Sample string `json:"sample,omitempty"`
}

// MaxListedInExtent is the number of devices and of series that an Extent lists at most.
const MaxListedInExtent = 20

// Extent says where the readings of a file are found after its import.
type Extent struct {
	From    time.Time `json:"from"`
	To      time.Time `json:"to"`      // the time of the latest reading
	Sources []string  `json:"sources"` // the IDs of the first devices
	Series  []string  `json:"series"`  // the first ones
}

// Cause sums up the problems that differ only in their rows, columns and cells.
type Cause struct {
	Count int            `json:"count"`
	First source.Problem `json:"first"`
	Rows  []int          `json:"rows"` // the first few, including that of First
}

// CauseTally sums up problems, which can arrive in any order. The zero value is ready to use.
type CauseTally struct{ tally causes.Tally[source.Problem] }

// Add counts a problem.
func (t *CauseTally) Add(p source.Problem) { t.tally.Add(p.Row, p.Cause, p) }

// Causes returns the causes in the order of their first rows.
func (t *CauseTally) Causes() []Cause {
	all := []Cause{}
	for _, g := range t.tally.Groups() {
		all = append(all, Cause{Count: g.Count, First: g.First[0], Rows: slices.Compact(slices.Clone(g.Rows))})
	}
	return all
}

// Progress says how far an import has come. It first reads the whole file, and then stores the readings.
type Progress struct {
	IsStoring bool `json:"isStoring"`
	Done      int  `json:"done"`            // the number of readings that this phase has handled
	Total     int  `json:"total,omitempty"` // known only while storing
}

// Event is one line of a streamed response, and has exactly one field. Every problem has an event, but not in the order of
// the rows. The last event has Report or Error, and a response that ends without either was interrupted.
type Event struct {
	Progress *Progress       `json:"progress,omitempty"`
	Problem  *source.Problem `json:"problem,omitempty"`
	Report   *Report         `json:"report,omitempty"`
	Error    *platform.Fault `json:"error,omitempty"`
}
