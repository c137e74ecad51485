package profiles

import (
	"cmp"
	"hash/crc32"
	"slices"
	"strings"
	"time"

	"dormouse/actors/command"
	"dormouse/internal/domain/profile"
	"dormouse/internal/util/human"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/parts/operationview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

const (
	// maxCompareRows limits the rows of a comparison. The page of each object instance shows the
	// rest.
	maxCompareRows = 100
	// syncShownFor is how long after a write the value's row stays visible, although the value now
	// equals the reference.
	syncShownFor = time.Hour
)

// compareTable is a comparison as the page shows it. Differences come first, and the rows of equal
// values are collapsed.
type compareTable struct {
	Reference web.Link // has no address if the reference is a profile
	Sentence  string
	Oldest    words.Moment // when the oldest of the equal values was received
	Parts     []comparePart
	Hidden    int // number of rows beyond maxCompareRows
	Writable  bool
	SendTime  web.Phrase

	Changed   bool // the rows differ from those in the browser
	WasEmpty  bool // the browser shows no rows, so a reload loses no selection
	Address   string
	ChooseAll string
}

// comparePart is the part of the table for one object instance.
type comparePart struct {
	ID, Name, Path, Counts string
	Toggle                 web.Link // link that expands or collapses this instance
	Rows                   []compareRow
}

type compareRow struct {
	ID, Name, Path string
	Own, Wanted    compareValue
	Differs        bool
	Command        string // the command that writes the reference's value, or "" if the row cannot be selected
	Chosen         bool
	Outcome        *operationview.RowStatus
	Waiting        string // ID of the unfinished operation that writes the value
	Says           string // shown if Outcome is nil
	Kept           string // how the value deviates from the device's desired state, or ""

	folded bool
}

type compareValue struct {
	Text     string // "" if the value is unknown
	At       words.Moment
	Outdated bool
}

// newCompareTable builds the table from the API's result and the device's recent operations. It uses a
// checksum of the shown paths to detect whether the rows differ from those in the browser. The argument
// kept is the device's desired state. It is nil if the device has no desired state.
func newCompareTable(
	v *web.Visit, r *profile.Result, recent []operationview.Operation, kept *campaignview.DesiredState,
) *compareTable {
	t := &compareTable{
		Reference: web.Link{Name: r.With.Name}, Sentence: compareSentence(r.Counts) + kept.Summary(),
		Address: v.AddressWith("rows", ""), ChooseAll: v.AddressWith("choose", "all"),
	}
	if r.With.Device != "" {
		t.Reference.Address = web.DeviceURL(r.With.Device, "")
	}
	params := v.URL.Query()
	writes := lastWrites(recent)
	openInstance := params.Get("path")
	shownRows := 0
	checksum := crc32.NewIEEE()
	var oldest time.Time
	for _, instance := range r.Instances {
		for _, p := range instance.Properties {
			if p.State == profile.Same && (oldest.IsZero() || p.Time.Before(oldest)) {
				oldest = p.Time
			}
		}
		part := comparePart{
			ID: strings.ReplaceAll(instance.Path, "/", "-"), Name: cmp.Or(instance.Name, "Object"), Path: instance.Path,
			Counts: compareCounts(instance.Counts),
			Toggle: web.Link{Name: "Show all", Address: v.AddressWith("path", instance.Path)},
		}
		if openInstance == instance.Path {
			part.Toggle = web.Link{Name: "Back to all objects", Address: v.AddressWith("path", "")}
		} else if openInstance != "" {
			continue
		}
		for _, p := range instance.Properties {
			switch row := newCompareRow(&p, writes[p.Path], kept.Deviation(p.Path), v.Clock); {
			case row.folded && openInstance == "":
				if web.StreamOf(v.Request) != nil { // the browser may still show this row
					part.Rows = append(part.Rows, row)
				}
			case shownRows >= maxCompareRows && openInstance == "":
				t.Hidden++
			default:
				shownRows++
				checksum.Write([]byte(p.Path))
				row.Chosen = params.Has("choose")
				t.Writable = t.Writable || p.Command != ""
				part.Rows = append(part.Rows, row)
			}
		}
		t.Parts = append(t.Parts, part)
	}
	t.Oldest = v.Clock.Moment(oldest)
	// Instances with rows come first.
	slices.SortStableFunc(t.Parts, func(a, b comparePart) int { return min(len(b.Rows), 1) - min(len(a.Rows), 1) })
	atLoad := v.ValueAtLoad("rows", int64(checksum.Sum32()))
	t.Changed = atLoad != int64(checksum.Sum32())
	t.WasEmpty = atLoad == 0
	return t
}

// lastWrites returns, for each path, the newest operation whose first line writes it.
func lastWrites(newestFirst []operationview.Operation) map[string]*operationview.Operation {
	writes := map[string]*operationview.Operation{}
	for _, o := range slices.Backward(newestFirst) {
		if lines := o.Lines(); len(lines) > 0 && lines[0].Verb == command.Write {
			writes[lines[0].Paths[0].String()] = &o
		}
	}
	return writes
}

// newCompareRow builds the row of one value. The argument write is the last operation that wrote the
// value, or nil. The argument kept describes how the value deviates from the desired state. If kept is
// not empty, the row is never collapsed.
func newCompareRow(p *profile.Property, write *operationview.Operation, kept string, c words.Clock) compareRow {
	row := compareRow{
		ID: strings.ReplaceAll(p.Path, "/", "-"), Name: cmp.Or(p.Name, "Resource"), Path: p.Path, Command: p.Command,
		Kept: kept,
		Own:  compareValue{campaignview.CompareText(p.Value, p.Unit), c.Moment(p.Time), p.Outdated},
		Wanted: compareValue{
			campaignview.CompareText(p.Reference, p.Unit), c.Moment(p.ReferenceTime), p.ReferenceOutdated,
		},
		Differs: p.State != profile.Same && p.State != profile.NoReference,
	}
	switch {
	case p.State == profile.Same && kept != "":
		row.Says = "same as the reference"
	case p.State == profile.Same:
		row.Says = "equal"
	case p.State == profile.Missing:
		row.Says = "the device lacks this instance"
	case p.Outdated || p.ReferenceOutdated:
		row.Says = "read again to compare"
	case p.Command == "" && row.Differs:
		row.Says = "cannot be written"
	default:
		row.Says = "stays"
	}
	switch {
	case write == nil:
	case !write.Ended():
		row.Outcome = operationview.NewRowStatus(write, 0, c)
		row.Waiting = write.ID
		row.Command = ""
	case write.Command.Text == p.Command, p.State == profile.Same && c.Now.Sub(write.Updated) < syncShownFor:
		row.Outcome = operationview.NewRowStatus(write, 0, c)
		if row.Outcome != nil && row.Differs && !p.Outdated && write.Status == "SUCCESSFUL" {
			row.Outcome.Icon = "s-late"
			row.Outcome.Kind = "late"
			row.Outcome.Says.After = ", but the device reports a different value"
		}
	}
	row.folded = !row.Differs && !p.ReferenceOutdated && row.Outcome == nil && kept == ""
	return row
}

// compareCounts formats counts as in "1 differs, 6 equal".
func compareCounts(c profile.Counts) string {
	var parts []string
	for _, count := range []struct {
		n    int
		word string
	}{
		{c.Different, human.OneOrMany(int64(c.Different), "differs", "differ")}, {c.Same, "equal"},
		{c.Unknown, "not known for this device"},
		{c.Missing, "missing on this device"}, {c.NoReference, "not known for the reference"},
	} {
		if count.n > 0 {
			parts = append(parts, words.Number(int64(count.n))+" "+count.word)
		}
	}
	return strings.Join(parts, ", ")
}

// compareSentence returns the heading of a comparison, such as "2 of 9 values differ; 1 missing here".
func compareSentence(c profile.Counts) string {
	compared := words.Count(int64(c.Same+c.Different), "value")
	text := words.Number(int64(c.Different)) + " of " + compared + " " +
		human.OneOrMany(int64(c.Different), "differs", "differ")
	switch {
	case c.Same+c.Different == 0:
		text = "No value is known for both this device and the reference"
	case c.Different == 0:
		text = "No differences in " + compared
	}
	// Text already includes these two counts.
	c.Same = 0
	c.Different = 0
	return strings.TrimSuffix(text+"; "+compareCounts(c), "; ")
}
