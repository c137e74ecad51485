package devicetypes

import (
	"net/http"
	"net/url"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/client"
	"dormouse/node/ui/parts/operationview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
	"dormouse/node/view"
)

// postOperationsPage edits the commands that run on each device after it has registered.
type postOperationsPage struct {
	Sentence, Text  string
	Faults          []api.LineFault
	Checked         bool // the typed commands have no errors
	Saved, CanWrite bool
	Device          string // endpoint name of the device for the trial
	Outcome         *trialStatus
	Command         string
	Warning         string // warning about hazardous commands that have not been sent or saved yet
}

// trialStatus is the status of the operation that tries the commands on one device.
type trialStatus struct {
	Address string // URL to poll while the operation has not ended
	State   web.Look
	Device  web.Link
	Says    string // the device's response, or why there is none
}

// showPostOperations shows the stored commands, or checks the posted ones. With the parameter
// "operation" it shows only the status of a trial.
func showPostOperations(v *web.Visit) (web.View, error) {
	if op := v.URL.Query().Get("operation"); op != "" {
		f, err := newTrialStatus(v, op)
		return web.View{
			Template: "post-operations",
			Title:    "After each registration",
			Section:  "types",
			Data:     postOperationsPage{Outcome: f},
		}, err
	}
	stored := api.CommandText{Text: new("")}
	if err := v.Get(platform.PostOperationsPath, nil, &stored); err != nil {
		return web.View{}, err
	}
	p := postOperationsPage{
		Text:     *stored.Text,
		Saved:    v.URL.Query().Has("saved"),
		CanWrite: v.Can(access.DeviceAdmin | access.OperationCreate),
	}
	p.Sentence = "No commands run after a device registers"
	if n := len(web.CommandLines(*stored.Text)); n > 0 {
		p.Sentence = words.Count(int64(n), "command") + human.OneOrMany(int64(n), " runs", " run") +
			" after each registration"
	}
	if v.Method == http.MethodPost {
		p.Text = v.PostFormValue("text")
		p.Device = v.PostFormValue("device")
		p.Saved = false
		var checked api.CommandText
		body := api.CommandText{Text: &p.Text}
		if err := v.Do(http.MethodPut, platform.PostOperationsPath+"?dryRun=true", body, &checked); err != nil {
			return web.View{}, err
		}
		p.Faults, p.Checked = checked.Faults, len(checked.Faults) == 0 && len(web.CommandLines(p.Text)) > 0
		if do := v.PostFormValue("do"); do == "try" || do == "save" && len(p.Faults) == 0 {
			p.Warning = web.HazardWarning(v, view.Interrupts)
		}
		if op := v.PostFormValue("operation"); op != "" {
			f, err := newTrialStatus(v, op)
			if err != nil {
				return web.View{}, err
			}
			p.Outcome = f
		}
	}
	p.Command = v.CliCommand(postOperationsCommand(p.Text))
	return web.View{Template: "post-operations", Title: "After each registration", Section: "types", Data: p}, nil
}

// postOperationsCommand returns the arguments of the dormouse command that saves the same text.
func postOperationsCommand(text string) string {
	lines := web.CommandLines(text)
	if len(lines) == 0 {
		return "post-operations clear"
	}
	s := "post-operations set"
	for _, line := range lines {
		s += " " + web.SingleQuoted(line)
	}
	return s
}

func savePostOperations(v *web.Visit) (string, error) {
	if web.MustWarn(v, view.Interrupts) {
		return "", web.ErrShowFormAgain
	}
	return web.Root + "types/after?saved",
		v.Do(http.MethodPut, platform.PostOperationsPath, api.CommandText{Text: new(v.PostFormValue("text"))}, nil)
}

// tryPostOperations runs the commands of the form on one device, without saving them.
func tryPostOperations(v *web.Visit) (string, error) {
	name := strings.TrimSpace(v.PostFormValue("device"))
	if name == "" {
		return "", web.InvalidField("device", "Enter the endpoint name of the device on which to test the commands.")
	}
	if web.MustWarn(v, view.Interrupts) {
		return "", web.ErrShowFormAgain
	}
	device, err := v.API().DeviceID(v.Context(), name)
	if web.IsNotFound(err) {
		err = web.NewError(http.StatusNotFound, "There is no device with the endpoint name “"+name+"”.")
	}
	if err != nil {
		return "", err
	}
	made, err := v.API().CreateOperation(v.Context(), device, client.Request{
		Command: v.PostFormValue("text"), Description: "Test of the commands that run after registration",
	})
	if err != nil {
		return "", err
	}
	v.PostForm.Set("operation", made.ID)
	return "", web.ErrShowFormAgain
}

// newTrialStatus reads the status of a trial's operation.
func newTrialStatus(v *web.Visit, id string) (*trialStatus, error) {
	op, err := operationview.Load(v, id)
	if err != nil {
		return nil, err
	}
	status := &trialStatus{
		State:  web.OperationLooks[op.Status],
		Device: web.Link{Name: op.DeviceName, Address: web.DeviceURL(op.DeviceID, "")},
		Says:   op.Command.Result,
	}
	if status.Says == "" {
		status.Says = op.FailureReason
		if op.Waiting != nil {
			status.Says += op.Waiting.Text
		}
	}
	if !op.Ended() {
		status.Address = web.Root + "types/after?operation=" + url.QueryEscape(id)
	}
	return status, nil
}
