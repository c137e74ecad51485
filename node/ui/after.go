package ui

import (
	"net/http"
	"net/url"
	"strings"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/node/client"
	"dormouse/node/ui/words"
)

func init() {
	pages["types/after"] = page{show: showAfter, acts: map[string]act{"save": saveAfter, "check": stay, "try": tryAfter}}
	searchItems.add(menuItem{order: 70, name: "Commands after each registration", address: "types/after", needs: access.ProtocolRead, keywords: "post-operations"})
}

// afterPage is the commands that run on each device after it registered.
type afterPage struct {
	Sentence, Text  string
	Faults          []lineFault
	Checked         bool // nothing is wrong with what was typed
	Saved, CanWrite bool
	Device          string // on which they are tried
	Fate            *fate
	Command         string
}

type lineFault struct {
	Line int
	Text string
}

// fate is what becomes of an operation.
type fate struct {
	Address string // where it is told, while it has not ended
	State   state
	Device  named
	Says    string // the answer, or why there is none
}

func showAfter(v *visit) (view, error) {
	if op := v.URL.Query().Get("operation"); op != "" {
		f, err := v.fate(op)
		return view{template: "after", title: "After each registration", section: "types", data: afterPage{Fate: f}}, err
	}
	var stored struct{ Text string }
	if err := v.get(platform.PostOperationsPath, nil, &stored); err != nil {
		return view{}, err
	}
	p := afterPage{Text: stored.Text, Saved: v.URL.Query().Has("saved"), CanWrite: v.can(access.DeviceAdmin | access.OperationCreate)}
	p.Sentence = "Nothing runs after a registration"
	if n := len(commandLines(stored.Text)); n > 0 {
		p.Sentence = map[bool]string{true: "1 command runs", false: words.Count(int64(n), "command") + " run"}[n == 1] + " after each registration"
	}
	if v.Method == http.MethodPost {
		p.Text, p.Device, p.Saved = v.PostFormValue("text"), v.PostFormValue("device"), false
		var checked struct{ Faults []lineFault }
		if err := v.ask(http.MethodPut, platform.PostOperationsPath+"?dryRun=true", map[string]string{"text": p.Text}, &checked); err != nil {
			return view{}, err
		}
		p.Faults, p.Checked = checked.Faults, len(checked.Faults) == 0 && len(commandLines(p.Text)) > 0
		if op := v.PostFormValue("operation"); op != "" {
			f, err := v.fate(op)
			if err != nil {
				return view{}, err
			}
			p.Fate = f
		}
	}
	p.Command = afterCommand(p.Text)
	return view{template: "after", title: "After each registration", section: "types", data: p}, nil
}

// commandLines are the lines of a text that say something.
func commandLines(text string) (lines []string) {
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line != "" {
			lines = append(lines, line)
		}
	}
	return lines
}

// afterCommand is the shell line that saves the same.
func afterCommand(text string) string {
	s := "dormouse post-operations clear"
	for i, line := range commandLines(text) {
		if i == 0 {
			s = "dormouse post-operations set"
		}
		s += " '" + strings.ReplaceAll(line, "'", `'\''`) + "'"
	}
	return s
}

func saveAfter(v *visit) (string, error) {
	return Root + "types/after?saved", v.ask(http.MethodPut, platform.PostOperationsPath, map[string]string{"text": v.PostFormValue("text")}, nil)
}

// tryAfter has the commands run on one device, saved or not.
func tryAfter(v *visit) (string, error) {
	name := strings.TrimSpace(v.PostFormValue("device"))
	if name == "" {
		return "", &fault{Status: http.StatusUnprocessableEntity, Message: "Name the device to try it on, by its endpoint."}
	}
	device, err := v.api().DeviceID(v.Context(), name)
	if missing(err) {
		err = &fault{Status: http.StatusNotFound, Message: "There is no device with the endpoint name “" + name + "”."}
	}
	if err != nil {
		return "", err
	}
	made, err := v.api().CreateOperation(v.Context(), device, client.Request{Command: v.PostFormValue("text"), Description: "Trial of what runs after registration"})
	if err != nil {
		return "", err
	}
	v.PostForm.Set("operation", made.ID)
	return "", errStay
}

// fate reads how far an operation is.
func (v *visit) fate(id string) (*fate, error) {
	op, err := v.operation(id)
	if err != nil {
		return nil, err
	}
	f := &fate{State: fates[op.Status], Device: named{op.DeviceName, deviceAddress(op.DeviceID, "")}, Says: op.Command.Result}
	if f.Says == "" {
		if f.Says = op.FailureReason; op.Waiting != nil {
			f.Says += op.Waiting.Text
		}
	}
	if !op.Ended() {
		f.Address = Root + "types/after?operation=" + url.QueryEscape(id)
	}
	return f, nil
}
