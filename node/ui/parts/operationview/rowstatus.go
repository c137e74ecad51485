package operationview

import (
	"slices"
	"strings"
	"time"

	"dormouse/actors/command"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/node/client"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// RowStatus is the status line that a table of resources shows in one row, such as the outcome of the last operation on
// that resource.
type RowStatus struct {
	Icon, Kind string
	Says       web.Phrase
}

// rowStatusLifetime is how long a row shows the outcome of an operation.
const rowStatusLifetime = 24 * time.Hour

// RowStatusAt returns the status of the newest operation that concerns a path, or nil if there is nothing to show. Only
// the newest operation counts, so a later operation hides an earlier failure.
func RowStatusAt(operations []Operation, at lwm2m.Path, c words.Clock) *RowStatus {
	var newest *Operation
	line := 0
	for i := range operations {
		o := &operations[i]
		if newest != nil && !o.Created.After(newest.Created) {
			continue
		}
		for k, l := range o.Lines() {
			if concernsPath(&l, at) {
				newest = o
				line = k
				break
			}
		}
	}
	if newest == nil {
		return nil
	}
	return NewRowStatus(newest, line, c)
}

// concernsPath reports whether a command line names the path at. If at is a resource, the instances of that resource
// count as well. A command for a whole object instance does not concern the instance's individual resources.
func concernsPath(l *command.Line, at lwm2m.Path) bool {
	return slices.ContainsFunc(l.Paths, func(p lwm2m.Path) bool { return p == at || at.IsResource() && at.Contains(p) })
}

// verbPhrases holds two phrases for each kind of command. The first is shown while the command is pending, and the
// second after it has succeeded. If the second phrase is empty, the row does not mention the success.
var verbPhrases = map[command.Verb][2]string{
	command.Read: {"will be read", ""}, command.ReadComposite: {"will be read", ""},
	command.Observe:          {"will be observed", ""},
	command.ObserveComposite: {"will be observed", ""}, command.CancelObservation: {"will no longer be observed", ""},
	command.Execute: {"will run", "ran"}, command.ExecuteLegacy: {"will run", "ran"},
	command.Write:       {"will be", "written"},
	command.WriteBinary: {"will be written", "written"}, command.WriteComposite: {"will be written", "written"},
	command.Delete: {"will be deleted", "deleted"}, command.WriteAttributes: {"will get new notification conditions", ""},
	command.Create: {"will get an instance", "got an instance"}, command.Discover: {"will be discovered", ""},
}

// NewRowStatus describes the state of one command line of an operation. It returns nil if there is nothing to show, for
// example because the operation was cancelled or its result is too old.
func NewRowStatus(o *Operation, line int, c words.Clock) *RowStatus {
	l := &o.Lines()[line]
	state := web.OperationLooks[o.StateKey()]
	status := &RowStatus{Icon: state.Icon, Kind: state.Kind}
	whileWaiting := verbPhrases[l.Verb][0]
	afterSuccess := verbPhrases[l.Verb][1]
	if r := o.result(line); r != nil { // this line has ended, even if later ones have not
		switch {
		case c.Now.Sub(o.Updated) > rowStatusLifetime:
			return nil
		case r.Error != "" && o.StateKey() != "unknown":
			status.Icon = web.OperationLooks["FAILED"].Icon
			status.Kind = web.OperationLooks["FAILED"].Kind
			status.Says.Before = shortFailure(r, l)
			return status
		case r.Error == "" && afterSuccess != "":
			status.Icon = web.OperationLooks["SUCCESSFUL"].Icon
			status.Kind = web.OperationLooks["SUCCESSFUL"].Kind
			status.Says = web.Phrase{Before: afterSuccess + " ", At: c.Moment(o.Updated), As: web.AsTime}
			return status
		case r.Error == "":
			return nil
		}
	}
	switch o.StateKey() {
	case "PENDING":
		status.Says = describePending(whileWaiting+valueToWrite(l), o.Waiting, c)
	case "EXECUTING":
		status.Says = web.Phrase{Before: "sent ", At: c.Moment(o.Updated), As: web.AsSince}
	case "unknown":
		status.Says.Before = "sent, but no response"
	case "FAILED":
		if o.Cancelled() {
			return nil
		}
		status.Says.Before = words.FailureSentence(o.FailureReason)
	default:
		return nil
	}
	return status
}

// valueToWrite returns the words that follow "will be" for a pending write command. These are the value itself, or
// "written" if the command does not have exactly one short value. It returns "" for other commands.
func valueToWrite(l *command.Line) string {
	if l.Verb != command.Write {
		return ""
	}
	if len(l.Values) == 1 && len(l.Values[0].Text) < 40 {
		return " " + l.Values[0].Text
	}
	return " written"
}

// describePending extends the phrase what with the time at which the operation will run and with its queue position, as
// in "will be read about 14:32, 2nd in the queue".
func describePending(what string, w *platform.Waiting, c words.Clock) web.Phrase {
	p := web.Phrase{Before: what}
	switch {
	case w == nil:
	case w.Reason == platform.WaitsForStart:
		p.Before += " now"
	case w.Reason == platform.WaitsForDevice && !w.Until.IsZero():
		p = web.Phrase{Before: what + " about ", At: c.Moment(w.Until), As: web.AsTime}
	case w.Reason == platform.WaitsForDevice:
		p.Before += " when the device wakes up"
	case w.Reason == platform.WaitsForCampaign:
		p.Before += " when the campaign allows it"
	case w.Reason == platform.WaitsForFirst, w.Reason == platform.WaitsForReturn, w.Reason == platform.WaitsForResumption,
		w.Reason == platform.WaitsForConnection:
		p.Before += " when the device connects"
	}
	if w != nil && w.Position > 1 {
		p.After = ", " + words.Ordinal(w.Position) + " in the queue"
	}
	return p
}

// shortFailure explains a failed line briefly, as in "4.04: the device has no such resource".
func shortFailure(r *client.LineResult, l *command.Line) string {
	meaning := explainCode(r.Code, l)
	if r.Code == "" || meaning == "" {
		return r.Error
	}
	return r.Code + ": " + strings.ToLower(meaning[:1]) + meaning[1:]
}
