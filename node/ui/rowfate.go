package ui

import (
	"strings"
	"time"

	"dormouse/actors/command"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/node/client"
	"dormouse/node/ui/words"
)

// shownFate is what became of the last click on a row.
type shownFate struct {
	Icon, Kind string
	Says       phrase
}

// forgotten is how long a failure, or a success that left no value, stands in its row.
const forgotten = 24 * time.Hour

// fateAt is that of the newest operation about a path, operations being the newest first, or
// in line. Errors from before do not haunt: the next success ends them, and so does a day.
func fateAt(asked []operation, at lwm2m.Path, c words.Clock) *shownFate {
	var newest *operation
	line := 0
	for i := range asked {
		o := &asked[i]
		if newest != nil && !o.Created.After(newest.Created) {
			continue
		}
		for k, l := range o.lines() {
			if about(&l, at) {
				newest, line = o, k
				break
			}
		}
	}
	if newest == nil {
		return nil
	}
	return fateOf(newest, line, c)
}

// about says whether a line was meant for a path: a read of a whole instance is its own.
func about(l *command.Line, at lwm2m.Path) bool {
	for _, p := range l.Paths {
		if p == at || at.IsResource() && at.Contains(p) {
			return true
		}
	}
	return false
}

// verbWords are what a verb does to what it names: in future, and done.
var verbWords = map[command.Verb][2]string{
	command.Read: {"will be read", ""}, command.ReadComposite: {"will be read", ""}, command.Observe: {"will be observed", ""},
	command.ObserveComposite: {"will be observed", ""}, command.CancelObservation: {"will be observed no more", ""},
	command.Execute: {"will run", "ran"}, command.ExecuteLegacy: {"will run", "ran"}, command.Write: {"will be", "written"},
	command.WriteBinary: {"will be written", "written"}, command.WriteComposite: {"will be written", "written"},
	command.Delete: {"will be deleted", "deleted"}, command.WriteAttributes: {"will get its conditions", ""},
	command.Create: {"will get an instance", "got an instance"}, command.Discover: {"will be discovered", ""},
}

func fateOf(o *operation, line int, c words.Clock) *shownFate {
	l := &o.lines()[line]
	state := fates[o.fate()]
	f := &shownFate{Icon: state.Icon, Kind: state.Kind}
	says := verbWords[l.Verb]
	if r := o.result(line); r != nil { // this line has ended, whatever the others do
		switch {
		case c.Now.Sub(o.Updated) > forgotten:
			return nil
		case r.Error != "" && o.fate() != "unknown":
			f.Icon, f.Kind = fates["FAILED"].Icon, fates["FAILED"].Kind
			f.Says.Before = shortFailure(r, l)
			return f
		case r.Error == "" && says[1] != "":
			f.Icon, f.Kind = fates["SUCCESSFUL"].Icon, fates["SUCCESSFUL"].Kind
			f.Says = phrase{says[1] + " ", c.Moment(o.Updated), asTime, ""}
			return f
		case r.Error == "":
			return nil
		}
	}
	switch o.fate() {
	case "PENDING":
		f.Says = willBe(says[0]+toBe(l), o.Waiting, c)
	case "EXECUTING":
		f.Says = phrase{"sent ", c.Moment(o.Updated), asSince, ""}
	case "unknown":
		f.Says.Before = "sent, answer unknown"
	case "FAILED":
		if o.takenBack() {
			return nil
		}
		f.Says.Before = sentence(o.FailureReason)
	default:
		return nil
	}
	return f
}

// toBe is the value that a write of one resource brings.
func toBe(l *command.Line) string {
	if l.Verb != command.Write {
		return ""
	}
	if len(l.Values) == 1 && len(l.Values[0].Text) < 40 {
		return " " + l.Values[0].Text
	}
	return " written"
}

// willBe is "will be read about 14:32, 2nd in line".
func willBe(what string, w *platform.Waiting, c words.Clock) phrase {
	p := phrase{Before: what}
	switch {
	case w == nil:
	case w.Reason == platform.WaitsForStart:
		p.Before += " now"
	case w.Reason == platform.WaitsForDevice && !w.Until.IsZero():
		p = phrase{what + " about ", c.Moment(w.Until), asTime, ""}
	case w.Reason == platform.WaitsForDevice:
		p.Before += " when the device wakes"
	case w.Reason == platform.WaitsForFirst, w.Reason == platform.WaitsForReturn, w.Reason == platform.WaitsForResumption:
		p.Before += " when the device is there"
	}
	if w != nil && w.Position > 1 {
		p.After = ", " + nth(w.Position) + " in line"
	}
	return p
}

// shortFailure is "4.04: the device has no such resource".
func shortFailure(r *client.LineResult, l *command.Line) string {
	means := meaningOf(r.Code, l)
	if r.Code == "" || means == "" {
		return r.Error
	}
	return r.Code + ": " + strings.ToLower(means[:1]) + means[1:]
}
