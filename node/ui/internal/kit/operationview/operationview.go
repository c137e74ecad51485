package operationview

import (
	"cmp"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"dormouse/actors/command"
	"dormouse/codec/platform"
	"dormouse/node/client"
	"dormouse/node/ui/internal/kit/jsonvalue"
	"dormouse/node/ui/internal/kit/prose"
	"dormouse/node/ui/internal/kit/statelook"
	"dormouse/node/ui/internal/kit/web"
	"dormouse/node/ui/words"
)

// View is an operation as pages show it.
type View struct {
	ID, Text     string
	State        statelook.Look
	Made         words.Moment
	Says         web.Phrase
	More         string // text that follows Says
	Cancellable  bool
	RetryCommand string // the command to run again, or "" if the page should not offer that
	By           string
	Lines        []LineView
	Unread       bool // the result is newer than the user's last visit
}

// Short returns the command, shortened for lists.
func (t View) Short() string { return prose.Clip(t.Text, prose.MaxTextLength) }

// LineView is one command line of an operation, with its result.
type LineView struct {
	Text, Code, Result string
	Failed             bool
}

// New describes an operation's command, status and results for pages.
func New(o *Operation, c words.Clock) View {
	shown := View{
		ID: o.ID, Text: strings.TrimSpace(o.Command.Text), State: statelook.Operations[o.StateKey()],
		Made: c.Moment(o.Created), By: userNameOf(o.Creator),
	}
	shown.Lines = newLineViews(o)
	if slices.ContainsFunc(o.Lines(), func(l command.Line) bool { return l.Firmware != nil }) {
		texts := make([]string, len(shown.Lines))
		for i, line := range shown.Lines {
			texts[i] = line.Text
		}
		shown.Text = strings.Join(texts, "\n")
	} else if shown.Text == "" && o.Firmware.Version != "" {
		shown.Text = describeUpdate(&o.Firmware)
	}
	shown.Text = cmp.Or(shown.Text, o.Description, "(no command)")
	switch o.StateKey() {
	case "PENDING":
		shown.Cancellable = true
		shown.Says, shown.More = describeWaiting(o.Waiting, c), describeQueuePosition(o.Waiting)
	case "EXECUTING":
		shown.Cancellable = true
		shown.Says = web.Phrase{Before: "Sent ", At: c.Moment(o.Updated), As: web.AsSince, After: ". No response yet."}
	case "SUCCESSFUL":
		shown.Says.Before = describeSuccess(o)
	case "unknown":
		shown.Says.Before = "The command was sent, but the device did not respond. It was not retried, because it might then run twice."
		shown.RetryCommand = o.TextToRepeat()
	case "FAILED":
		shown.Says.Before = describeFailure(o)
		if o.Cancelled() {
			shown.State.Icon, shown.State.Kind, shown.State.Word = "s-left", "idle", "Cancelled"
		}
	}
	// a firmware update reports its own progress, and cannot always be cancelled
	if update := o.FirmwareStatus; update != nil && !o.Cancelled() {
		shown.Says, shown.More, shown.Cancellable = web.Phrase{
			Before: WithLocalTimes(strings.TrimSpace(update.Text+" "+update.Waiting), c),
		}, "", shown.Cancellable && update.Cancellable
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
	text := "Update the firmware from " + WithoutSecrets(u.URL)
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
func describeWaiting(w *platform.Waiting, c words.Clock) web.Phrase {
	if w == nil {
		return web.Phrase{Before: "Waits."}
	}
	switch w.Reason {
	case platform.WaitsForDevice:
		if w.Until.IsZero() {
			return web.Phrase{Before: "Waiting for the device to wake up. The wake-up time is unknown."}
		}
		return web.Phrase{
			Before: "Waiting for the device to wake up, about ", At: c.Moment(w.Until), As: web.AsTime, After: ".",
		}
	case platform.WaitsForTurn:
		return web.Phrase{Before: "The device is awake, but older operations are sent first."}
	case platform.WaitsForFirst:
		return web.Phrase{Before: "Waiting for the device's first check-in."}
	case platform.WaitsForReturn:
		return web.Phrase{Before: "Waiting for the device to register again."}
	case platform.WaitsForAgent:
		return web.Phrase{Before: "Waiting for the device's agent to pick up the operation."}
	case platform.WaitsForCampaign:
		return web.Phrase{Before: "Held back by its campaign. " + WithLocalTimes(w.Text, c)}
	case platform.WaitsForResumption:
		return web.Phrase{Before: "Waiting for the suspended device to be resumed."}
	}
	return web.Phrase{Before: "About to be sent."}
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
	return " " + prose.Ordinal(w.Position) + " in the queue."
}

// describeSuccess sums up a successful operation: its only value, or the number of values. It adds
// the duration if that is under two minutes.
func describeSuccess(o *Operation) string {
	text := "Done"
	count, value := 0, ""
	for i := range o.Results {
		for _, raw := range resultValues(&o.Results[i]) {
			count++
			value = jsonvalue.ResourceText(raw)
		}
	}
	lines := o.Lines()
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
func describeFailure(o *Operation) string {
	lines := o.Lines()
	if o.Cancelled() && len(o.Results) > 0 {
		return "The operation was cancelled." + describeSucceededLines(o, len(lines))
	} else if o.Cancelled() {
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
	return prose.FailureSentence(o.FailureReason)
}

// describeSucceededLines returns a sentence such as " 1 of 2 lines succeeded.", or "" if none did.
func describeSucceededLines(o *Operation, lines int) string {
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
func newLineViews(o *Operation) (list []LineView) {
	lines := o.Lines()
	textLines := strings.Split(o.Command.Result, "\n")
	for i := range lines {
		line := LineView{Text: describeLine(&lines[i])}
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

// resultText returns the response to one line. The operation's result text, given as textLines, joins
// the responses to all its lines. So it is used as it is only for an operation of one line. Otherwise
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
			out = append(out, label+": "+jsonvalue.ResourceText(value))
			delete(values, pathOrCode)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		out = append(out, strings.TrimSpace(name+" "+jsonvalue.ResourceText(values[name])))
	}
	return strings.Join(out, "\n")
}

// WithoutSecrets removes the login and the query from a URL, because the query may be a signature.
func WithoutSecrets(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return address
	}
	u.User = nil
	if u.RawQuery != "" {
		u.RawQuery = "…"
	}
	return u.String()
}

var timeInSentence = regexp.MustCompile(`\d{4}-\d\d-\d\d \d\d:\d\d UTC`)

// WithLocalTimes rewrites the UTC times in a sentence of the API in the user's time zone.
func WithLocalTimes(sentence string, clock words.Clock) string {
	return timeInSentence.ReplaceAllStringFunc(sentence, func(text string) string {
		at, err := time.Parse("2006-01-02 15:04 UTC", text)
		if err != nil {
			return text
		}
		return clock.Moment(at).Text
	})
}
