package ui

import (
	"cmp"
	"encoding/json"
	"hash/crc32"
	"slices"
	"strings"
	"time"

	"dormouse/actors/command"
	"dormouse/codec/compare"
	"dormouse/node/ui/words"
)

const (
	// maxCompareRows bounds the rows of a comparison. Each instance has a page of its own.
	maxCompareRows = 100
	// syncShownFor is how long a value that was written keeps its row, though it is equal now.
	syncShownFor = time.Hour
)

// compareTable is a comparison in words: what differs first, equal values folded.
type compareTable struct {
	Reference named // without an address for a profile
	Sentence  string
	Parts     []comparePart
	Hidden    int // rows beyond maxCompareRows
	Writable  bool
	Goes      phrase

	Changed   bool // it has other rows than the page in the browser
	WasEmpty  bool // which has none, so that a reload loses no choice
	Address   string
	ChooseAll string
}

// comparePart is an object instance.
type comparePart struct {
	ID, Name, Path, Counts string
	Toggle                 named // unfolds it, or folds it again
	Rows                   []compareRow
}

type compareRow struct {
	ID, Name, Path string
	Own, Wanted    compareValue
	Differs        bool
	Command        string // "" where it cannot be chosen
	Chosen         bool
	Fate           *shownFate
	Waiting        string // the operation that writes it, while that can be taken back
	Says           string // where there is no fate

	folded bool
}

type compareValue struct {
	Text string // "" where it is not known
	At   words.Moment
}

func compareTableOf(v *visit, r *compare.Result, recent []operation) *compareTable {
	t := &compareTable{
		Reference: named{Name: r.With.Name}, Sentence: compareSentence(r.Counts),
		Address: v.addressWith("rows", ""), ChooseAll: v.addressWith("choose", "all"),
	}
	if r.With.Device != "" {
		t.Reference.Address = deviceAddress(r.With.Device, "")
	}
	asked, writes := v.URL.Query(), lastWrites(recent)
	only, rows, shape := asked.Get("path"), 0, crc32.NewIEEE()
	for _, instance := range r.Instances {
		part := comparePart{
			ID: strings.ReplaceAll(instance.Path, "/", "-"), Name: cmp.Or(instance.Name, "Object"), Path: instance.Path,
			Counts: compareCounts(instance.Counts), Toggle: named{"Show all", v.addressWith("path", instance.Path)},
		}
		if only == instance.Path {
			part.Toggle = named{"Back to all objects", v.addressWith("path", "")}
		} else if only != "" {
			continue
		}
		for _, p := range instance.Properties {
			switch row := compareRowOf(&p, writes[p.Path], v.clock); {
			case row.folded && only == "":
				if partsOf(v.Request) != nil { // the browser may still show it
					part.Rows = append(part.Rows, row)
				}
			case rows >= maxCompareRows && only == "":
				t.Hidden++
			default:
				rows++
				shape.Write([]byte(p.Path))
				row.Chosen, t.Writable = asked.Has("choose"), t.Writable || p.Command != ""
				part.Rows = append(part.Rows, row)
			}
		}
		t.Parts = append(t.Parts, part)
	}
	slices.SortStableFunc(t.Parts, func(a, b comparePart) int { return min(len(b.Rows), 1) - min(len(a.Rows), 1) })
	then := v.began("rows", int64(shape.Sum32()))
	t.Changed, t.WasEmpty = then != int64(shape.Sum32()), then == 0
	return t
}

// lastWrites are the newest operations that begin with a write, by its path.
func lastWrites(newestFirst []operation) map[string]*operation {
	writes := map[string]*operation{}
	for _, o := range slices.Backward(newestFirst) {
		if lines := o.lines(); len(lines) > 0 && lines[0].Verb == command.Write {
			writes[lines[0].Paths[0].String()] = &o
		}
	}
	return writes
}

func compareRowOf(p *compare.Property, write *operation, c words.Clock) compareRow {
	row := compareRow{
		ID: strings.ReplaceAll(p.Path, "/", "-"), Name: cmp.Or(p.Name, "Resource"), Path: p.Path, Command: p.Command,
		Own:     compareValue{compareText(p.Value, p.Unit), c.Moment(p.Time)},
		Wanted:  compareValue{compareText(p.Reference, p.Unit), c.Moment(p.ReferenceTime)},
		Differs: p.State != compare.Same && p.State != compare.NoReference,
	}
	switch {
	case p.State == compare.Same:
		row.Says = "equal"
	case p.State == compare.Missing:
		row.Says = "the device lacks this instance"
	case p.Command == "" && row.Differs:
		row.Says = "cannot be written"
	default:
		row.Says = "stays"
	}
	switch {
	case write == nil:
	case !write.Ended():
		row.Fate, row.Waiting, row.Command = fateOf(write, 0, c), write.ID, ""
	case write.Command.Text == p.Command, p.State == compare.Same && c.Now.Sub(write.Updated) < syncShownFor:
		if row.Fate = fateOf(write, 0, c); row.Fate != nil && row.Differs && write.Status == "SUCCESSFUL" {
			row.Fate.Icon, row.Fate.Kind, row.Fate.Says.After = "s-late", "late", ", but it reports another value"
		}
	}
	row.folded = !row.Differs && row.Fate == nil
	return row
}

// compareText is a value with its unit, "" for none.
func compareText(raw json.RawMessage, unit string) string {
	if raw == nil {
		return ""
	}
	text := cmp.Or(map[string]string{"true": "Yes", "false": "No", `""`: "(empty)"}[string(raw)], plain(raw))
	if text != strings.TrimSpace(text) { // else two values that differ would look alike
		text = "“" + text + "”"
	}
	return strings.TrimSpace(clipText(text, longest) + " " + unitInWords(unit))
}

// differ is the verb for so many values.
func differ(n int) string {
	if n == 1 {
		return "differs"
	}
	return "differ"
}

// compareCounts is "1 differs, 6 equal".
func compareCounts(c compare.Counts) string {
	var parts []string
	for _, count := range []struct {
		n    int
		word string
	}{
		{c.Different, differ(c.Different)}, {c.Same, "equal"}, {c.Unknown, "not known here"},
		{c.Missing, "missing here"}, {c.NoReference, "not known of the reference"},
	} {
		if count.n > 0 {
			parts = append(parts, words.Number(int64(count.n))+" "+count.word)
		}
	}
	return strings.Join(parts, ", ")
}

func compareSentence(c compare.Counts) string {
	compared := words.Count(int64(c.Same+c.Different), "value")
	text := words.Number(int64(c.Different)) + " of " + compared + " " + differ(c.Different)
	switch {
	case c.Same+c.Different == 0:
		text = "No value is known of both"
	case c.Different == 0:
		text = "No difference in " + compared
	}
	c.Same, c.Different = 0, 0
	return strings.TrimSuffix(text+"; "+compareCounts(c), "; ")
}
