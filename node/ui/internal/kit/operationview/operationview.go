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

// operationView is an operation as pages show it.
type operationView struct {
	ID, Text     string
	State        state
	Made         words.Moment
	Says         phrase
	More         string // text that follows Says
	Cancellable  bool
	RetryCommand string // the command to run again, or "" if the page should not offer that
	By           string
	Lines        []lineView
	Unread       bool // the result is newer than the user's last visit
}

// Short returns the command, shortened for lists.
func (t operationView) Short() string { return clipText(t.Text, maxTextLength) }

// clipText cuts a text after limit characters, and marks the cut with an ellipsis.
func clipText(text string, limit int) string {
	for i := range text {
		if limit--; limit < 0 {
			return text[:i] + "…"
		}
	}
	return text
}

// lineView is one command line of an operation, with its result.
type lineView struct {
	Text, Code, Result string
	Failed             bool
}

// newOperationView describes an operation's command, status and results for pages.
func newOperationView(o *operation, c words.Clock) operationView {
	shown := operationView{ID: o.ID, Text: strings.TrimSpace(o.Command.Text), State: operationStates[o.stateKey()], Made: c.Moment(o.Created), By: userNameOf(o.Creator)}
	if shown.Lines = newLineViews(o); slices.ContainsFunc(o.lines(), func(l command.Line) bool { return l.Firmware != nil }) {
		texts := make([]string, len(shown.Lines))
		for i, line := range shown.Lines {
			texts[i] = line.Text
		}
		shown.Text = strings.Join(texts, "\n")
	} else if shown.Text == "" && o.Firmware.Version != "" {
		shown.Text = describeUpdate(&o.Firmware)
	}
	shown.Text = cmp.Or(shown.Text, o.Description, "(no command)")
	switch o.stateKey() {
	case "PENDING":
		shown.Cancellable = true
		shown.Says, shown.More = describeWaiting(o.Waiting, c), describeQueuePosition(o.Waiting)
	case "EXECUTING":
		shown.Cancellable = true
		shown.Says = phrase{"Sent ", c.Moment(o.Updated), asSince, ". No response yet."}
	case "SUCCESSFUL":
		shown.Says.Before = describeSuccess(o)
	case "unknown":
		shown.Says.Before = "The command was sent, but the device did not respond. It was not retried, because it might then run twice."
		shown.RetryCommand = o.textToRepeat()
	case "FAILED":
		shown.Says.Before = describeFailure(o)
		if o.cancelled() {
			shown.State.Icon, shown.State.Kind, shown.State.Word = "s-left", "idle", "Cancelled"
		}
	}
	if update := o.FirmwareStatus; update != nil && !o.cancelled() { // a firmware update reports its own progress, and cannot always be cancelled
		shown.Says, shown.More, shown.Cancellable = phrase{Before: withLocalTimes(strings.TrimSpace(update.Text+" "+update.Waiting), c)}, "", shown.Cancellable && update.Cancellable
	}
	return shown
}

// describeLine returns a command as it was typed, but a firmware update in words.
func describeLine(l *command.Line) string {
	if l.Software != nil {
		return "Update the software: " + l.Software.String()
	}
	if l.Firmware != nil {
		return describeUpdate(l.Firmware)
	}
	return l.Text
}

func describeUpdate(u *platform.FirmwareUpdate) string {
	text := "Update the firmware from " + withoutSecrets(u.URL)
	if name := strings.TrimSpace(u.Name + " " + u.Version); name != "" {
		text = "Update the firmware to " + name
	}
	if u.Force {
		text += ", even if the device already runs that version"
	}
	return text
}

// userNameOf strips the tenant from "tenant/name".
func userNameOf(creator string) string {
	_, name, found := strings.Cut(creator, "/")
	if !found {
		return creator
	}
	return name
}

// describeWaiting says what a pending operation waits for, and until when.
func describeWaiting(w *platform.Waiting, c words.Clock) phrase {
	if w == nil {
		return phrase{Before: "Waits."}
	}
	switch w.Reason {
	case platform.WaitsForDevice:
		if w.Until.IsZero() {
			return phrase{Before: "Waiting for the device to wake up. The wake-up time is unknown."}
		}
		return phrase{"Waiting for the device to wake up, about ", c.Moment(w.Until), asTime, "."}
	case platform.WaitsForTurn:
		return phrase{Before: "The device is awake, but older operations are sent first."}
	case platform.WaitsForFirst:
		return phrase{Before: "Waiting for the device's first check-in."}
	case platform.WaitsForReturn:
		return phrase{Before: "Waiting for the device to register again."}
	case platform.WaitsForAgent:
		return phrase{Before: "Waiting for the device's agent to pick up the operation."}
	case platform.WaitsForCampaign:
		return phrase{Before: "Held back by its campaign. " + withLocalTimes(w.Text, c)}
	case platform.WaitsForResumption:
		return phrase{Before: "Waiting for the suspended device to be resumed."}
	}
	return phrase{Before: "About to be sent."}
}

var ordinals = [...]string{"", "First", "Second", "Third", "Fourth", "Fifth"}

// describeQueuePosition returns a sentence such as " Second in line.", or "" if the operation is in
// no queue.
func describeQueuePosition(w *platform.Waiting) string {
	if w == nil || w.Position == 0 || w.Reason == platform.WaitsForStart {
		return ""
	}
	if w.Position < len(ordinals) {
		return " " + ordinals[w.Position] + " in the queue."
	}
	return " " + ordinal(w.Position) + " in the queue."
}

// ordinal formats a number as 2nd, 11th and so on.
func ordinal(n int) string {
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

// describeSuccess sums up a successful operation: its only value, or the number of values. It adds
// the duration if that is under two minutes.
func describeSuccess(o *operation) string {
	text := "Done"
	count, value := 0, ""
	for i := range o.Results {
		for _, raw := range resultValues(&o.Results[i]) {
			count++
			value = valueText(raw)
		}
	}
	lines := o.lines()
	switch {
	case len(lines) > 0 && lines[0].Verb == command.Discover:
		text = words.Count(int64(count), "path")
	case count == 1 && len(value) <= 60 && value != "":
		text = value
	case count > 0:
		text = words.Count(int64(count), "value")
	}
	if took := o.Updated.Sub(o.Created); took >= 0 && took < 2*time.Minute {
		text += ", " + words.Duration(took)
	}
	return text + "."
}

// describeFailure explains the first failed line of an operation, or else its failure reason.
func describeFailure(o *operation) string {
	lines := o.lines()
	if o.cancelled() && len(o.Results) > 0 {
		return "The operation was cancelled." + describeSucceededLines(o, len(lines))
	} else if o.cancelled() {
		return "The operation was cancelled before it ran."
	}
	for i := range o.Results {
		if r := &o.Results[i]; r.Error != "" && i < len(lines) {
			text := describeLineFailure(r, &lines[i])
			if len(lines) > 1 {
				return describeLine(&lines[i]) + ": " + text + describeSucceededLines(o, len(lines))
			}
			return text
		}
	}
	return failureSentence(o.FailureReason)
}

// describeSucceededLines returns a sentence such as " 1 of 2 lines succeeded.", or "" if none did.
func describeSucceededLines(o *operation, lines int) string {
	var n int64
	for i := range o.Results {
		if o.Results[i].Error == "" {
			n++
		}
	}
	if n == 0 {
		return ""
	}
	return " " + words.Number(n) + " of " + words.Count(int64(lines), "line") + " succeeded."
}

// newLineViews pairs each command line of an operation with its result.
func newLineViews(o *operation) (list []lineView) {
	lines := o.lines()
	textLines := strings.Split(o.Command.Result, "\n")
	for i := range lines {
		line := lineView{Text: describeLine(&lines[i])}
		if r := o.result(i); r != nil {
			line.Code, line.Failed = r.Code, r.Error != ""
			if line.Failed {
				line.Result = describeLineFailure(r, &lines[i])
			} else {
				line.Result = resultText(r, textLines, len(lines))
			}
		}
		list = append(list, line)
	}
	return list
}

// resultText returns the answer to one line. The operation's result text, given as textLines, joins
// the answers to all its lines. So it is used as it is only for an operation of one line. Otherwise
// the values come from r, and only their labels from the text.
func resultText(r *client.LineResult, textLines []string, commandCount int) string {
	if commandCount == 1 {
		return strings.Join(textLines, "\n")
	}
	// The same path may be read twice, so only names are taken from the text.
	var out []string
	values := resultValues(r)
	for _, line := range textLines {
		label, _, _ := strings.Cut(line, ": ")
		pathOrCode, _, _ := strings.Cut(label, " ")
		if len(r.Values) == 0 && pathOrCode == r.Code {
			return label
		}
		if value, has := values[pathOrCode]; has {
			out = append(out, label+": "+valueText(value))
			delete(values, pathOrCode)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		out = append(out, strings.TrimSpace(name+" "+valueText(values[name])))
	}
	return strings.Join(out, "\n")
}

// failureSentence capitalizes a failure reason and ends it with a full stop. An empty reason gets a
// stock sentence.
func failureSentence(s string) string {
	if s == "" {
		return "The operation failed, and no reason was reported."
	}
	_, first := utf8.DecodeRuneInString(s)
	return strings.ToUpper(s[:first]) + strings.TrimSuffix(s[first:], ".") + "."
}
