package ui

import (
	"errors"
	"net/http"
	"slices"
	"strings"

	"dormouse/actors/access"
	"dormouse/actors/command"
)

func init() {
	pages["devices/{id}/shell"] = page{show: showShell, acts: joined(askingActs, map[string]act{"enter": enterCommand})}
	deviceTabs.add(menuItem{order: 60, name: "Shell", address: "shell", needs: access.OperationCreate})
}

// The shell shows so many operations, lines of each, and characters of a line or its result.
// The page of an operation has the rest.
const (
	shellOperations = 15
	shellLines      = 10
	shellResult     = 3000
)

// shellPage is a field for commands below their results.
type shellPage struct {
	Top     *deviceTop
	Results []shellEntry // the newest last
	Typed   string       // a text that was not sent
	Wrong   *shellError
	Help    []shellHelp
	Goes    phrase
	Seen    string // see markSeen
	CanAsk  bool
}

type shellEntry struct {
	toldOperation
	Hidden int  // lines that are left out
	Told   bool // the lines say all about its end
}

// shellError is a line that cannot be parsed, cut at the place of the error.
type shellError struct {
	*command.SyntaxError
	Before, After string
}

func showShell(v *visit) (view, error) {
	if !v.can(access.OperationCreate) {
		return view{}, &fault{Status: http.StatusForbidden, Message: "You may look at devices, not send them commands."}
	}
	top, err := deviceHead(v, v.PathValue("id"), "shell")
	if err != nil {
		return view{}, err
	}
	list, err := v.deviceOperations(top.Device.ID, shellOperations)
	if err != nil {
		return view{}, err
	}
	p := &shellPage{Top: top, CanAsk: true, Goes: goesOut(top.Stands.Rhythm, top.next, v.clock), Seen: v.markSeen(top.Device.ID, list)}
	for _, o := range slices.Backward(list) {
		p.Results = append(p.Results, shellEntryOf(&o, tell(&o, v.clock)))
	}
	if typed := shellText(v); typed != "" {
		if p.Help = shellHelpFor(typed); p.Help == nil {
			p.Typed, p.Wrong = typed, shellErrorOf(typed)
		}
	}
	return view{template: "shell", title: "Shell, " + top.Device.Name, section: "devices", data: p}, nil
}

func shellEntryOf(o *operation, told toldOperation) shellEntry {
	e := shellEntry{toldOperation: told, Hidden: max(0, len(told.Lines)-shellLines)}
	e.Lines = e.Lines[:len(e.Lines)-e.Hidden]
	e.Told = o.fate() == "SUCCESSFUL"
	for i := range e.Lines {
		l := &e.Lines[i]
		l.Text, l.Result = clipText(l.Text, shellResult), clipText(l.Result, shellResult)
		e.Told = e.Told || l.Failed && o.fate() == "FAILED"
	}
	return e
}

// shellText is what was typed. Browsers send the ends of lines as CR LF.
func shellText(v *visit) string {
	return strings.TrimSpace(strings.ReplaceAll(v.PostFormValue("text"), "\r\n", "\n"))
}

// enterCommand sends the text, unless the page answers it with help or an error.
func enterCommand(v *visit) (string, error) {
	text := shellText(v)
	if text == "" || shellHelpFor(text) != nil || shellErrorOf(text) != nil {
		return "", errStay
	}
	return submit(v, text)
}

// shellErrorOf finds the first syntax error of a text, nil for none.
func shellErrorOf(text string) *shellError {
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
