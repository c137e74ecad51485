package objects

import (
	"errors"
	"net/http"
	"slices"
	"strings"

	"dormouse/actors/command"
	"dormouse/internal/util/human"
	"dormouse/node/api/access"
	"dormouse/node/core/scope"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/operationview"
	"dormouse/node/ui/web"
	"dormouse/node/view"
)

// These limit the operations that the shell shows, the lines of each, and the characters of a line
// or its result. The page of an operation shows the rest.
const (
	shellOperations = 15
	shellLines      = 10
	shellResult     = 3000
)

// shellPage shows a device's recent commands with their results, and a field for the next one.
type shellPage struct {
	Top      *deviceview.Header
	Results  []shellEntry // newest last
	Typed    string       // the posted text, if it was not sent
	Wrong    *shellError
	Expires  string // the posted expiry, if the text was not sent
	Wake     bool   // the user has asked to wake the device, but the text was not sent
	Warning  string // warning about the hazardous commands in Typed
	Help     []shellHelp
	SendTime web.Phrase
	Seen     string // see deviceview.MarkSeen
	CanAsk   bool
}

type shellEntry struct {
	operationview.View
	Hidden           int  // number of lines that are left out
	LinesShowOutcome bool // no sentence on the operation's status is needed
}

// shellError is a line with a syntax error, split at the position of the error.
type shellError struct {
	*command.SyntaxError
	Before, After string
}

// showShell shows the recent operations. If the posted text was not sent, it adds the requested
// help or the syntax error.
func showShell(v *web.Visit) (web.View, error) {
	if !v.CanInScope(access.OperationCreate) {
		return web.View{}, web.NewError(http.StatusForbidden,
			"You do not have permission to send commands to devices. This requires the operator role.")
	}
	top, err := deviceview.LoadHeader(v, "shell")
	if err != nil {
		return web.View{}, err
	}
	list, err := operationview.LoadOfDevice(v, top.Device.ID, shellOperations)
	if err != nil {
		return web.View{}, err
	}
	p := &shellPage{
		Top:      top,
		CanAsk:   true,
		SendTime: deviceview.DescribeSendTime(top.Status.Rhythm, top.Next, v.Clock),
		Seen:     deviceview.MarkSeen(v, top.Device.ID, list),
	}
	for _, o := range slices.Backward(list) {
		p.Results = append(p.Results, newShellEntry(&o, operationview.New(&o, v.Clock)))
	}
	if typed := web.ShellText(v); typed != "" {
		p.Help = shellHelpFor(typed)
		if p.Help == nil {
			p.Expires = v.FormText("expires")
			p.Wake = v.FormText("wake") != ""
			p.Typed, p.Wrong, p.Warning = typed, findShellError(typed), web.HazardWarning(v, view.Interrupts)
		} else if top.Gateway != nil && len(p.Help) > 1 {
			p.Help = slices.DeleteFunc(p.Help, func(h shellHelp) bool { return deviceview.IsGatewayCommand(h.Name) })
		}
		if v.IsLimited() && len(p.Help) > 1 {
			p.Help = slices.DeleteFunc(p.Help, func(h shellHelp) bool { return scope.DeniesCommand(h.Name) })
		}
	}
	return web.View{Template: "shell", Title: "Shell, " + top.Device.Name, Section: "devices", Data: p}, nil
}

// newShellEntry shortens the view of an operation to what the shell shows.
func newShellEntry(o *operationview.Operation, opView operationview.View) shellEntry {
	e := shellEntry{View: opView, Hidden: max(0, len(opView.Lines)-shellLines)}
	e.Lines = e.Lines[:len(e.Lines)-e.Hidden]
	e.LinesShowOutcome = o.StateKey() == "SUCCESSFUL"
	for i := range e.Lines {
		l := &e.Lines[i]
		l.Text = human.Clip(l.Text, shellResult)
		l.Result = human.Clip(l.Result, shellResult)
		e.LinesShowOutcome = e.LinesShowOutcome || l.Failed && o.StateKey() == "FAILED" && !o.HasExpired()
	}
	return e
}

// enterCommand queues the posted text, unless it asks for help, has a syntax error, or contains a hazardous
// command about which the user must be warned first.
func enterCommand(v *web.Visit) (string, error) {
	text := web.ShellText(v)
	if text == "" || shellHelpFor(text) != nil || findShellError(text) != nil ||
		web.MustWarn(v, view.Interrupts) {
		return "", web.ErrShowFormAgain
	}
	return operationview.SubmitCommand(v, text)
}

// findShellError returns the first syntax error of a text, or nil.
func findShellError(text string) *shellError {
	_, err := command.Parse(text)
	if blanked := command.CheckNotBlanked(text, nil); blanked != nil {
		err = blanked
	}
	at, found := errors.AsType[*command.SyntaxError](err)
	if !found {
		return nil
	}
	lines := strings.Split(text, "\n")
	line := []rune(lines[min(max(at.Line, 1), len(lines))-1])
	column := min(max(at.Column-1, 0), len(line))
	return &shellError{at, string(line[:column]), string(line[column:])}
}
