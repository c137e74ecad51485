package operationview

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"dormouse/actors/command"
	"dormouse/codec/platform"
	"dormouse/internal/domain/waking"
	"dormouse/internal/util/human"
	"dormouse/node/client"
	"dormouse/node/core/scope"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// View is an operation as pages show it.
type View struct {
	ID, Text     string
	State        web.Look
	Made         words.Moment // when the operation was created
	Says         web.Phrase   // the sentence about the status or the result
	More         string       // text that follows Says
	Cancellable  bool
	RetryCommand string // the command to run again, or "" if the page should not offer that
	By           string // the name of the user who created the operation
	Purpose      string // why the server has created the operation, if it serves a desired state
	Lines        []LineView
	IsHidden     bool // the user is limited to device groups, and may neither see nor cancel the commands
	Unread       bool // the result is newer than the user's last visit
}

// Short returns the command, shortened for lists.
func (t View) Short() string { return human.Clip(t.Text, words.MaxTextLength) }

// RetryIsInScope reports whether a user who is limited to device groups may send RetryCommand.
func (t View) RetryIsInScope() bool { return scope.AllowsCommands(t.RetryCommand) }

// LineView is one command line of an operation, with its result.
type LineView struct {
	Text, Code, Result string
	Failed             bool
}

// New describes an operation's command, status and results for pages. The operation must have its text details, which
// [Load] and [LoadPage] request.
func New(o *Operation, c words.Clock) View {
	view := View{
		ID: o.ID, Text: strings.TrimSpace(o.Command.Text), State: web.OperationLooks[o.StateKey()],
		Made: c.Moment(o.Created), By: userNameOf(o.Creator), IsHidden: o.Hidden,
	}
	if o.Members["dormouse_Repair"] != nil {
		view.Purpose = o.Description
	}
	view.Lines = newLineViews(o)
	if slices.ContainsFunc(o.Lines(), func(l command.Line) bool { return l.Firmware != nil }) {
		texts := make([]string, len(view.Lines))
		for i, line := range view.Lines {
			texts[i] = line.Text
		}
		view.Text = strings.Join(texts, "\n")
	} else if view.Text == "" && o.Firmware.Version != "" {
		view.Text = describeUpdate(&o.Firmware)
	}
	view.Text = cmp.Or(view.Text, o.Description, "(no command)")
	switch o.StateKey() {
	case "PENDING":
		view.Cancellable = true
		view.Says = describeWaiting(o, c)
		view.More = describeQueuePosition(o.Waiting)
		switch {
		case o.Waiting == nil || o.Waiting.Wake == nil:
		case o.Waiting.Wake.State == platform.WakeAccepted:
			view.Says = web.Phrase{Before: o.Waiting.Wake.Describe(c.Stamp)}
		default:
			view.More += " " + web.NameWakeNumber(o.Waiting.Wake.Describe(c.Stamp))
		}
	case "EXECUTING":
		view.Cancellable = true
		view.Says = web.Phrase{Before: "Sent ", At: c.Moment(o.Updated), As: web.AsSince, After: ". No response yet."}
	case "SUCCESSFUL":
		view.Says.Before = describeSuccess(o)
	case "unknown":
		view.Says.Before = "The command was sent, but the device did not respond. " +
			"It was not retried, because it might then run twice."
		view.RetryCommand = o.TextToRepeat()
	case "FAILED":
		view.Says.Before = describeFailure(o)
		if o.Cancelled() {
			view.State.Icon = "s-left"
			view.State.Kind = "idle"
			view.State.Word = "Cancelled"
		}
	}
	if call := waking.ParseStatus(o.Members[waking.StatusFragment]); call != nil {
		view.More += " " + call.Describe(c.Stamp)
	}
	if at := o.ExpiresAt(); !at.IsZero() && !o.Ended() {
		view.More += " It expires on " + c.Stamp(at) + "."
	}
	// A firmware update has its own progress text, and cannot be cancelled in every state.
	if update := o.FirmwareStatus; update != nil && !o.Cancelled() {
		style := TextStyle{Clock: c}
		progress := style.Format(update.Text, o.TextDetails.FirmwareText)
		waiting := style.Format(update.Waiting, o.TextDetails.FirmwareWaiting)
		view.Says = web.Phrase{Before: strings.TrimSpace(progress + " " + waiting)}
		view.More = ""
		view.Cancellable = view.Cancellable && update.Cancellable
	}
	return view
}

// describeLine returns a command line as it was typed. A firmware or software update is described in words instead.
func describeLine(l *command.Line) string {
	if l.Software != nil {
		return "Update the software: " + l.Software.String()
	}
	if l.Firmware != nil {
		return describeUpdate(l.Firmware)
	}
	return l.Text
}

// describeUpdate describes a firmware update in words. It names the package if possible, and otherwise the URL.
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

// userNameOf returns the user name in an operation's creator, which has the form "tenant/name".
func userNameOf(creator string) string {
	_, name, found := strings.Cut(creator, "/")
	if !found {
		return creator
	}
	return name
}

// describeWaiting says what a pending operation waits for, and until when.
func describeWaiting(o *Operation, c words.Clock) web.Phrase {
	w := o.Waiting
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
	case platform.WaitsForConnection:
		return web.Phrase{Before: "The device is disconnected. Waiting for it to connect again."}
	case platform.WaitsForTurn:
		return web.Phrase{Before: "The device is awake, but older operations are sent first."}
	case platform.WaitsForFirst:
		return web.Phrase{Before: "Waiting for the device's first check-in."}
	case platform.WaitsForReturn:
		return web.Phrase{Before: "Waiting for the device to register again."}
	case platform.WaitsForAgent:
		return web.Phrase{Before: "Waiting for the device's agent to pick up the operation."}
	case platform.WaitsForCampaign:
		reason := TextStyle{Clock: c}.Format(w.Text, o.TextDetails.Waiting)
		return web.Phrase{Before: "Held back by its campaign. " + reason}
	case platform.WaitsForClock, platform.WaitsForBackup:
		return web.Phrase{Before: w.Text}
	case platform.WaitsForResumption:
		return web.Phrase{Before: "Waiting for the suspended device to be resumed."}
	}
	return web.Phrase{Before: "About to be sent."}
}

var ordinals = [...]string{"", "First", "Second", "Third", "Fourth", "Fifth"}

// describeQueuePosition returns a sentence such as " Second in the queue.", with a leading space. It returns "" if the
// operation is not in a queue or is about to start.
func describeQueuePosition(w *platform.Waiting) string {
	if w == nil || w.Position == 0 || w.Reason == platform.WaitsForStart {
		return ""
	}
	if w.Position < len(ordinals) {
		return " " + ordinals[w.Position] + " in the queue."
	}
	return " " + words.Ordinal(w.Position) + " in the queue."
}

// describeSuccess summarizes a successful operation. The summary is the value that was read if there is only one and it
// is short, and otherwise the number of values or discovered paths. The operation's duration is added if it was less
// than two minutes.
func describeSuccess(o *Operation) string {
	text := "Done"
	count := 0
	value := ""
	for i := range o.Results {
		for _, raw := range resultValues(&o.Results[i]) {
			count++
			value = words.ResourceText(raw)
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
		text += ", " + human.Duration(took)
	}
	return text + "."
}

// describeFailure explains why an operation failed. Unless the operation was cancelled, it describes the first line
// that failed. If no line has failed, it returns the operation's failure reason.
func describeFailure(o *Operation) string {
	if o.HasExpired() {
		return o.FailureReason
	}
	lines := o.Lines()
	if o.Cancelled() && len(o.Results) > 0 {
		return "The operation was cancelled." + describeSucceededLines(o, len(lines))
	} else if o.Cancelled() {
		return "The operation was cancelled before it ran."
	}
	for i := range o.Results {
		if r := &o.Results[i]; r.Error != "" && i < len(lines) {
			text := describeLineFailure(r, o.lineDetails(i), &lines[i])
			if len(lines) > 1 {
				return describeLine(&lines[i]) + ": " + text + describeSucceededLines(o, len(lines))
			}
			return text
		}
	}
	return words.FailureSentence(o.FailureReason)
}

// describeSucceededLines returns a sentence such as " 1 of 2 lines succeeded.", or "" if no line succeeded.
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
	for i := range lines {
		line := LineView{Text: describeLine(&lines[i])}
		if r := o.result(i); r != nil {
			line.Code = r.Code
			line.Failed = r.Error != ""
			switch {
			case line.Failed:
				line.Result = describeLineFailure(r, o.lineDetails(i), &lines[i])
			case len(lines) == 1: // the operation's whole result text belongs to this line
				line.Result = o.Command.Result
			default:
				line.Result = describeLineResult(r, o.lineDetails(i))
			}
		}
		list = append(list, line)
	}
	return list
}

// describeLineResult returns the response to one successful line of an operation that has several lines. It lists
// the values that have a name first, in the API's order, and then any others in the order of their keys.
func describeLineResult(r *client.LineResult, details platform.LineDetails) string {
	if details.Status != "" {
		return details.Status
	}
	var out []string
	values := resultValues(r)
	for _, resource := range details.Resources {
		label := strings.TrimSpace(resource.Path + " " + resource.Name)
		out = append(out, label+": "+words.ResourceText(values[resource.Path]))
		delete(values, resource.Path)
	}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		out = append(out, strings.TrimSpace(key+" "+words.ResourceText(values[key])))
	}
	return strings.Join(out, "\n")
}

// WithoutSecrets removes the user name and password from a URL. It also replaces the query string by an ellipsis,
// because the query may contain a signature that grants access.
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
