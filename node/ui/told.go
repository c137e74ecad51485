package ui

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"dormouse/actors/command"
	"dormouse/codec/platform"
	"dormouse/node/client"
	"dormouse/node/ui/words"
)

// toldOperation is an operation in ready words.
type toldOperation struct {
	ID, Text string
	State    state
	Made     words.Moment
	Says     phrase
	More     string // behind the phrase
	Back     bool   // it can be taken back
	Again    string // the command to run again, "" where that makes no sense
	By       string
	Lines    []toldLine
	Unread   bool // its result came since the visitor looked
}

// Short is the command as lists show it.
func (t toldOperation) Short() string { return clipText(t.Text, longest) }

// clipText cuts a text after so many characters.
func clipText(text string, most int) string {
	for i := range text {
		if most--; most < 0 {
			return text[:i] + "…"
		}
	}
	return text
}

// toldLine is a line of an operation with its result.
type toldLine struct {
	Text, Code, Result string
	Failed             bool
}

// tell puts an operation into words.
func tell(o *operation, c words.Clock) toldOperation {
	t := toldOperation{ID: o.ID, Text: strings.TrimSpace(o.Command.Text), State: fates[o.fate()], Made: c.Moment(o.Created), By: personOf(o.Creator)}
	if t.Text == "" && o.Firmware.Version != "" {
		t.Text = "firmware " + o.Firmware.Name + " " + o.Firmware.Version
	}
	if t.Text == "" {
		t.Text = cmp.Or(o.Description, "(no command)")
	}
	switch o.fate() {
	case "PENDING":
		t.Back = true
		t.Says, t.More = waitingFor(o.Waiting, c), placeInLine(o.Waiting)
	case "EXECUTING":
		t.Back = true
		t.Says = phrase{"Sent ", c.Moment(o.Updated), asSince, ". No answer yet."}
	case "SUCCESSFUL":
		t.Says.Before = answerOf(o)
	case "unknown":
		t.Says.Before = "Sent, and nobody knows whether it ran. It was not repeated, for it might run twice."
		t.Again = o.textToRepeat()
	case "FAILED":
		t.Says.Before = whyFailed(o)
		if o.takenBack() {
			t.State.Icon, t.State.Kind, t.State.Word = "s-left", "idle", "Taken back"
		}
	}
	if u := o.FirmwareStatus; u != nil && !o.takenBack() { // an update has its own progress, and a point of no return
		t.Says, t.More, t.Back = phrase{Before: strings.TrimSpace(u.Text + " " + u.Waiting)}, "", t.Back && u.Cancellable
	}
	t.Lines = toldLines(o)
	return t
}

// personOf is who it was, without his tenant.
func personOf(creator string) string {
	_, name, found := strings.Cut(creator, "/")
	if !found {
		return creator
	}
	return name
}

// waitingFor says what an operation waits for, and until when.
func waitingFor(w *platform.Waiting, c words.Clock) phrase {
	if w == nil {
		return phrase{Before: "Waits."}
	}
	switch w.Reason {
	case platform.WaitsForDevice:
		if w.Until.IsZero() {
			return phrase{Before: "Waits for the device to wake. When that is, is not known."}
		}
		return phrase{"Waits for the device to wake, about ", c.Moment(w.Until), asTime, "."}
	case platform.WaitsForTurn:
		return phrase{Before: "The device listens. Others are first."}
	case platform.WaitsForFirst:
		return phrase{Before: "Waits for the first check-in of the device."}
	case platform.WaitsForReturn:
		return phrase{Before: "Waits until the device registers again."}
	case platform.WaitsForAgent:
		return phrase{Before: "Waits until the agent of the device takes it."}
	case platform.WaitsForResumption:
		return phrase{Before: "Waits until somebody resumes the device."}
	}
	return phrase{Before: "About to go out."}
}

var ordinals = [...]string{"", "First", "Second", "Third", "Fourth", "Fifth"}

// placeInLine is " Second in line.", or nothing where there is no line.
func placeInLine(w *platform.Waiting) string {
	if w == nil || w.Position == 0 || w.Reason == platform.WaitsForStart {
		return ""
	}
	if w.Position < len(ordinals) {
		return " " + ordinals[w.Position] + " in line."
	}
	return " " + nth(w.Position) + " in line."
}

// nth is 2nd, 11th.
func nth(n int) string {
	end := "th"
	if n%100 < 11 || n%100 > 13 {
		switch n % 10 {
		case 1:
			end = "st"
		case 2:
			end = "nd"
		case 3:
			end = "rd"
		}
	}
	return words.Number(int64(n)) + end
}

// answerOf sums a success up: its value, or how many, and how long it took where nothing had
// to wait.
func answerOf(o *operation) string {
	text := "Done"
	count, one := 0, ""
	for i := range o.Results {
		for _, raw := range resultValues(&o.Results[i]) {
			count++
			one = plain(raw)
		}
	}
	lines := o.lines()
	switch {
	case len(lines) > 0 && lines[0].Verb == command.Discover:
		text = words.Count(int64(count), "path")
	case count == 1 && len(one) <= 60 && one != "":
		text = one
	case count > 0:
		text = words.Count(int64(count), "value")
	}
	if took := o.Updated.Sub(o.Created); took >= 0 && took < 2*time.Minute {
		text += ", " + words.Duration(took)
	}
	return text + "."
}

// whyFailed is the first failure in words that say what it means.
func whyFailed(o *operation) string {
	if o.takenBack() {
		return "It was taken back before it ran."
	}
	lines := o.lines()
	for i := range o.Results {
		if r := &o.Results[i]; r.Error != "" && i < len(lines) {
			if text := failureInWords(r, &lines[i]); len(lines) > 1 {
				return r.Line + ": " + text
			} else {
				return text
			}
		}
	}
	return sentence(o.FailureReason)
}

// toldLines are the results of an operation, one by one.
func toldLines(o *operation) (list []toldLine) {
	lines := o.lines()
	shown := strings.Split(o.Command.Result, "\n")
	for i := range lines {
		line := toldLine{Text: lines[i].Text}
		if r := o.result(i); r != nil {
			line.Code, line.Failed = r.Code, r.Error != ""
			if line.Failed {
				line.Result = failureInWords(r, &lines[i])
			} else {
				line.Result = resultText(r, shown, len(lines))
			}
		}
		list = append(list, line)
	}
	return list
}

// resultText is what a line answered. The text of an operation has all lines together: of
// one alone it is that; else the values say it.
func resultText(r *client.LineResult, shown []string, lines int) string {
	if lines == 1 {
		return strings.Join(shown, "\n")
	}
	// The same path may be read twice, so only names are taken from the text.
	var out []string
	values := resultValues(r)
	for _, line := range shown {
		label, _, _ := strings.Cut(line, ": ")
		first, _, _ := strings.Cut(label, " ")
		if len(r.Values) == 0 && first == r.Code {
			return label
		}
		if value, has := values[first]; has {
			out = append(out, label+": "+plain(value))
			delete(values, first)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		out = append(out, strings.TrimSpace(name+" "+plain(values[name])))
	}
	return strings.Join(out, "\n")
}

// sentence ends with a full stop and begins with a capital.
func sentence(s string) string {
	if s == "" {
		return "It failed, and nobody said why."
	}
	_, first := utf8.DecodeRuneInString(s)
	return strings.ToUpper(s[:first]) + strings.TrimSuffix(s[first:], ".") + "."
}
