package ui

import (
	"net/http"
	"net/url"
	"strings"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/node/client"
	"dormouse/node/internal/front/hazard"
	"dormouse/node/ui/words"
)

func init() {
	pages["types/after"] = page{show: showPostOperations, actions: map[string]formAction{"save": savePostOperations, "check": showFormAgain, "try": tryPostOperations}}
	searchItems.add(menuItem{order: 70, name: "Commands after each registration", address: "types/after", needs: access.ProtocolRead, keywords: "post-operations"})
}

// postOperationsPage edits the commands that run on each device after it has registered.
type postOperationsPage struct {
	Sentence, Text  string
	Faults          []lineFault
	Checked         bool // the typed commands have no errors
	Saved, CanWrite bool
	Device          string // endpoint name of the device for the trial
	Outcome         *trialStatus
	Command         string
	Warning         string // about hazardous commands that were not sent or saved yet
}

type lineFault struct {
	Line int
	Text string
}

// trialStatus is the status of the operation that tries the commands on one device.
type trialStatus struct {
	Address string // URL to poll while the operation has not ended
	State   state
	Device  pageLink
	Says    string // the answer, or why there is none
}

// showPostOperations shows the stored commands, or checks the posted ones. With the parameter
// "operation" it shows only the status of a trial.
func showPostOperations(v *visit) (view, error) {
	if op := v.URL.Query().Get("operation"); op != "" {
		f, err := v.trialStatus(op)
		return view{template: "post-operations", title: "After each registration", section: "types", data: postOperationsPage{Outcome: f}}, err
	}
	var stored struct{ Text string }
	if err := v.get(platform.PostOperationsPath, nil, &stored); err != nil {
		return view{}, err
	}
	p := postOperationsPage{Text: stored.Text, Saved: v.URL.Query().Has("saved"), CanWrite: v.can(access.DeviceAdmin | access.OperationCreate)}
	p.Sentence = "No commands run after a device registers"
	if n := len(commandLines(stored.Text)); n > 0 {
		p.Sentence = words.Count(int64(n), "command") + oneOrMany(int64(n), " runs", " run") + " after each registration"
	}
	if v.Method == http.MethodPost {
		p.Text, p.Device, p.Saved = v.PostFormValue("text"), v.PostFormValue("device"), false
		var checked struct{ Faults []lineFault }
		if err := v.do(http.MethodPut, platform.PostOperationsPath+"?dryRun=true", map[string]string{"text": p.Text}, &checked); err != nil {
			return view{}, err
		}
		p.Faults, p.Checked = checked.Faults, len(checked.Faults) == 0 && len(commandLines(p.Text)) > 0
		if do := v.PostFormValue("do"); do == "try" || do == "save" && len(p.Faults) == 0 {
			p.Warning = v.hazardWarning(hazard.Interrupts)
		}
		if op := v.PostFormValue("operation"); op != "" {
			f, err := v.trialStatus(op)
			if err != nil {
				return view{}, err
			}
			p.Outcome = f
		}
	}
	p.Command = v.cliCommand(postOperationsCommand(p.Text))
	return view{template: "post-operations", title: "After each registration", section: "types", data: p}, nil
}

// commandLines returns the lines of a text that are not blank, trimmed.
func commandLines(text string) (lines []string) {
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line != "" {
			lines = append(lines, line)
		}
	}
	return lines
}

// postOperationsCommand returns the arguments of the dormouse command that saves the same text.
func postOperationsCommand(text string) string {
	lines := commandLines(text)
	if len(lines) == 0 {
		return "post-operations clear"
	}
	s := "post-operations set"
	for _, line := range lines {
		s += " " + singleQuoted(line)
	}
	return s
}

func savePostOperations(v *visit) (string, error) {
	if v.mustWarn(hazard.Interrupts) {
		return "", errShowFormAgain
	}
	return Root + "types/after?saved", v.do(http.MethodPut, platform.PostOperationsPath, map[string]string{"text": v.PostFormValue("text")}, nil)
}

// tryPostOperations runs the commands of the form on one device, without saving them.
func tryPostOperations(v *visit) (string, error) {
	name := strings.TrimSpace(v.PostFormValue("device"))
	if name == "" {
		return "", invalidInput("Enter the endpoint name of the device on which to test the commands.")
	}
	if v.mustWarn(hazard.Interrupts) {
		return "", errShowFormAgain
	}
	device, err := v.api().DeviceID(v.Context(), name)
	if isNotFound(err) {
		err = &pageError{Status: http.StatusNotFound, Message: "There is no device with the endpoint name “" + name + "”."}
	}
	if err != nil {
		return "", err
	}
	made, err := v.api().CreateOperation(v.Context(), device, client.Request{Command: v.PostFormValue("text"), Description: "Test of the commands that run after registration"})
	if err != nil {
		return "", err
	}
	v.PostForm.Set("operation", made.ID)
	return "", errShowFormAgain
}

// trialStatus reads the status of a trial's operation.
func (v *visit) trialStatus(id string) (*trialStatus, error) {
	op, err := v.operation(id)
	if err != nil {
		return nil, err
	}
	status := &trialStatus{State: operationStates[op.Status], Device: pageLink{op.DeviceName, deviceAddress(op.DeviceID, "")}, Says: op.Command.Result}
	if status.Says == "" {
		status.Says = op.FailureReason
		if op.Waiting != nil {
			status.Says += op.Waiting.Text
		}
	}
	if !op.Ended() {
		status.Address = Root + "types/after?operation=" + url.QueryEscape(id)
	}
	return status, nil
}
