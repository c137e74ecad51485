package ui

import (
	"errors"
	"net/http"
	"slices"
	"strings"

	"dormouse/actors/access"
	"dormouse/actors/command"
	"dormouse/node/internal/front/hazard"
)

func init() {
	pages["devices/{id}/shell"] = page{show: showShell, actions: mergeActions(operationActions, map[string]formAction{"enter": enterCommand})}
	deviceTabs.add(menuItem{order: 60, name: "Shell", address: "shell", needs: access.OperationCreate})
}

// These limit the operations that the shell shows, the lines of each, and the characters of a line
// or its result. The page of an operation shows the rest.
const (
	shellOperations = 15
	shellLines      = 10
	shellResult     = 3000
)

// shellPage shows a device's recent commands with their results, and a field for the next one.
type shellPage struct {
	Top      *deviceHeader
	Results  []shellEntry // newest last
	Typed    string       // the posted text, if it was not sent
	Wrong    *shellError
	Warning  string // about the hazardous commands of Typed
	Help     []shellHelp
	SendTime phrase
	Seen     string // see markSeen
	CanAsk   bool
}

type shellEntry struct {
	operationView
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
func showShell(v *visit) (view, error) {
	if !v.can(access.OperationCreate) {
		return view{}, &pageError{Status: http.StatusForbidden, Message: "You do not have permission to send commands to devices. This requires the operator role."}
	}
	top, err := loadDeviceHeader(v, "shell")
	if err != nil {
		return view{}, err
	}
	list, err := v.deviceOperations(top.Device.ID, shellOperations)
	if err != nil {
		return view{}, err
	}
	p := &shellPage{Top: top, CanAsk: true, SendTime: describeSendTime(top.Status.Rhythm, top.next, v.clock), Seen: v.markSeen(top.Device.ID, list)}
	for _, o := range slices.Backward(list) {
		p.Results = append(p.Results, newShellEntry(&o, newOperationView(&o, v.clock)))
	}
	if typed := shellText(v); typed != "" {
		if p.Help = shellHelpFor(typed); p.Help == nil {
			p.Typed, p.Wrong, p.Warning = typed, findShellError(typed), v.hazardWarning(hazard.Interrupts)
		} else if top.Gateway != nil && len(p.Help) > 1 {
			p.Help = slices.DeleteFunc(p.Help, func(h shellHelp) bool { return isGatewayCommand(h.Name) })
		}
	}
	return view{template: "shell", title: "Shell, " + top.Device.Name, section: "devices", data: p}, nil
}

// newShellEntry shortens the view of an operation to what the shell shows.
func newShellEntry(o *operation, opView operationView) shellEntry {
	e := shellEntry{operationView: opView, Hidden: max(0, len(opView.Lines)-shellLines)}
	e.Lines = e.Lines[:len(e.Lines)-e.Hidden]
	e.LinesShowOutcome = o.stateKey() == "SUCCESSFUL"
	for i := range e.Lines {
		l := &e.Lines[i]
		l.Text, l.Result = clipText(l.Text, shellResult), clipText(l.Result, shellResult)
		e.LinesShowOutcome = e.LinesShowOutcome || l.Failed && o.stateKey() == "FAILED"
	}
	return e
}

// shellText returns the posted command text, with the browser's CR LF turned into LF.
func shellText(v *visit) string {
	return normalizeText(v.PostFormValue("text"))
}

// enterCommand queues the posted text, unless it asks for help, has a syntax error or needs a warning first.
func enterCommand(v *visit) (string, error) {
	text := shellText(v)
	if text == "" || shellHelpFor(text) != nil || findShellError(text) != nil || v.mustWarn(hazard.Interrupts) {
		return "", errShowFormAgain
	}
	return submitCommand(v, text)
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
