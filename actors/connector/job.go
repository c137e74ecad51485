package connector

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/keyring"
	"dormouse/actors/operations"
	"dormouse/codec/jsontext"
	"dormouse/codec/platform"
)

// Kind is what a job does.
type Kind byte

const (
	Shell    Kind = 1 // the commands of the operation's text
	Register Kind = 2 // the devices of a file
	Remove   Kind = 3 // those whose names stand in a file
	Update   Kind = 4 // as Register, and changes those that differ
)

// Form is the layout of a job's file.
type Form byte

const (
	CSV     Form = 1
	Leshan  Form = 2 // the security store of a Leshan server
	Wakaama Form = 3 // the accounts of a Wakaama bootstrap server
)

var formNames = map[string]Form{"csv": CSV, "leshan": Leshan, "wakaama": Wakaama}

// ParseForm reads the name that clients give; "" is CSV.
func ParseForm(s string) (Form, bool) {
	if s == "" {
		return CSV, true
	}
	f, ok := formNames[strings.ToLower(s)]
	return f, ok
}

// State is how far a job is.
type State byte

const (
	Receiving State = 1 // its file is on its way; nobody sees it yet
	Waiting   State = 2 // for its turn, or for the end of it: see Done
	Ended     State = 3
)

// MaxFaults bounds the faults that an operation shows; the file of results has all.
const MaxFaults = 100

// Job is the record of what the connector device is to do (docs/formats/connector.md).
// It has an operation of the same ID, which people see; the file lies in pieces beside
// it. Whoever leads the shard of the device goes on from Done.
type Job struct {
	Kind   Kind
	Form   Form
	State  State
	Tenant string // as records name it
	File   string // name of the file, "" for none
	Size   uint64 // of the file, bytes
	Pieces uint32 // of the file

	Consent keyring.Consent // applies to every line of the file

	Command uint32 // of a Shell: those that are done
	Cursor  []byte // of a Migrate: where its search goes on
	Done    uint64 // number of the last line whose outcome is kept
	Read    uint64 // bytes of the file up to there

	Results   uint32 // pieces of the file of results
	Counts    [results]uint64
	Differing uint64    // duplicates that differ from their line
	Faults    []Outcome // the first of them

	// Unknown are the columns of the file that were passed over. The record has none of
	// them: whoever works the file off reads its header.
	Unknown []string
	// Warnings say what was passed over in cells. The record has none of them either.
	Warnings []string
}

// Add takes the outcome of the next line; rows gets it for the file of results.
func (j *Job) Add(o Outcome, rows []byte) []byte {
	j.Counts[o.Result]++
	if o.Differs {
		j.Differing++
	}
	if j.Kind != Shell {
		j.Done = uint64(o.Line)
	}
	if o.Result == Fault && len(j.Faults) < MaxFaults {
		j.Faults = append(j.Faults, o)
	}
	return o.AppendRow(rows)
}

// ResetCounts forgets what was counted: another command begins.
func (j *Job) ResetCounts() { j.Counts, j.Faults = [results]uint64{}, nil }

// Lines is how many outcomes there are.
func (j *Job) Lines() (n uint64) {
	for _, c := range j.Counts {
		n += c
	}
	return n
}

// Summary is the counts in words, such as "998 created, 2 error".
func (j *Job) Summary() string {
	var parts []string
	for r, n := range j.Counts {
		if n > 0 {
			parts = append(parts, strconv.FormatUint(n, 10)+" "+Result(r).String())
		}
	}
	if len(parts) == 0 {
		return "nothing to do"
	}
	return strings.Join(parts, ", ")
}

// Progress of a file, per cent; 100 is for jobs that ended alone.
func (j *Job) Progress() int {
	switch {
	case j.State == Ended:
		return 100
	case j.Size == 0:
		return 0
	}
	return int(min(j.Read*100/j.Size, 99))
}

// BulkName is the fragment of an operation that tells how far a file is.
const BulkName = "dormouse_BulkRegistration"

// BulkProgress is the content of the fragment BulkName.
type BulkProgress struct {
	Progress int   `json:"progress"` // in percent
	Bytes    int64 `json:"bytes"`
	Lines    int64 `json:"lines"`

	// The numbers of lines with each Result.
	Created   int64 `json:"created,omitempty"`
	Duplicate int64 `json:"duplicate,omitempty"`
	Deleted   int64 `json:"deleted,omitempty"`
	Missing   int64 `json:"missing,omitempty"`
	Migrated  int64 `json:"migrated,omitempty"`
	Current   int64 `json:"current,omitempty"`
	Error     int64 `json:"error,omitempty"`
	Updated   int64 `json:"updated,omitempty"`

	Differing      int64    `json:"differing,omitempty"` // the duplicates that an update would change
	UnknownColumns []string `json:"unknownColumns,omitempty"`
	Warnings       []string `json:"warnings,omitempty"`
	File           string   `json:"file,omitempty"`
	Results        string   `json:"results"` // the address of the results of all lines
}

// Show writes into the operation of a file what is known of it. address is where the
// results are.
func (j *Job) Show(op *operations.Operation, now time.Time, address string) {
	op.Updated, op.Extra = now, string(j.fragment(address))
	if j.Lines() > 0 || len(j.Unknown) > 0 {
		op.Output = j.Summary()
	}
	if j.Differing > 0 {
		op.Output += fmt.Sprintf("; for %d of the duplicates, the file differs from the stored configuration, "+
			"so an update would change them", j.Differing)
	}
	if len(j.Unknown) > 0 {
		op.Output += "; ignored unknown columns: " + strings.Join(j.Unknown, ", ")
	}
	for _, warning := range j.Warnings {
		op.Output += "; warning: " + warning
	}
	op.Results = string(j.faults())
	if op.Status == operations.Pending {
		op.Status = operations.Executing
	}
}

// fragment is one JSON object with BulkName.
func (j *Job) fragment(address string) []byte {
	count := func(r Result) int64 { return int64(j.Counts[r]) }
	return platform.Fragments{{Name: BulkName, Raw: platform.Encode(BulkProgress{
		Progress: j.Progress(), Bytes: int64(j.Size), Lines: int64(j.Lines()),
		Created: count(Created), Duplicate: count(Duplicate), Deleted: count(Deleted), Missing: count(Missing),
		Migrated: count(Migrated), Current: count(Current), Error: count(Fault), Updated: count(Updated),
		Differing: int64(j.Differing), UnknownColumns: j.Unknown, Warnings: j.Warnings, File: j.File, Results: address,
	})}}.Append(nil)
}

// faults is a JSON array of the first ones, nil for none.
func (j *Job) faults() []byte {
	if len(j.Faults) == 0 {
		return nil
	}
	b := []byte{'['}
	for i, o := range j.Faults {
		if i > 0 {
			b = append(b, ',')
		}
		b = fmt.Appendf(b, `{"line":%d`, o.Line)
		for _, m := range [...]struct{ name, text string }{{"endpointId", o.Name}, {"column", o.Column}, {"reason", o.Reason}} {
			if m.text != "" {
				b = jsontext.AppendString(jsontext.AppendMember(b, m.name), m.text)
			}
		}
		b = append(b, '}')
	}
	return append(b, ']')
}

// End is the end of a job: failure is "" where it came to its own end. One with faults
// has failed then, as a command with a line that failed has (platform.md, section 11).
func (j *Job) End(op *operations.Operation, failure string) {
	j.State, j.Cursor = Ended, nil
	op.Status, op.Failure = operations.Successful, failure
	if n := j.Counts[Fault]; n > 0 && failure == "" {
		op.Failure = fmt.Sprintf("%d of %d lines have errors; the other lines were processed", n, j.Lines())
	}
	if op.Failure != "" {
		op.Status = operations.Failed
	}
}
