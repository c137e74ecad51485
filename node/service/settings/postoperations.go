package settings

import (
	"context"
	"crypto/subtle"
	"errors"
	"fmt"
	"strings"

	"dormouse/actors/command"
	"dormouse/actors/endpoint"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/textfile"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
)

// PostOperations implements api.PostOperations. Each tenant can store one text with commands that are run
// on every device after a full LwM2M Register. A changed text takes effect when the node next refreshes its
// cache of tenants, which it does periodically.
type PostOperations struct {
	Group *system.Group
	Env   *endpoint.Env // provides the object definitions and the seal key
}

type postOperationsRecord struct {
	Text    string        `json:"text"`
	Secrets model.Secrets `json:"secrets,omitempty"` // the secret resources of uploaded object definitions to which Text writes
	Sealed  []byte        `json:"sealed,omitempty"`  // the encrypted commands, if Text is redacted
}

// maxPostOperations is the maximum size in bytes of the commands that a tenant runs on each device after it
// registers. The size is limited because the text is copied into an operation for every device.
const maxPostOperations = 16 << 10

const postOperationsName = "all" // the name of a tenant's only record

var postOperationsKind = system.NewKind("postOperations", access.DeviceAdmin|access.OperationCreate, 1, checkPostOperations).
	Showing(func(r *postOperationsRecord) any {
		return postOperationsRecord{Text: command.Blank(r.Text, model.Core().WithSecrets(r.Secrets))}
	}).KeptByRestore().WithSealedFields(sealedCommands)

func checkPostOperations(r *postOperationsRecord) error {
	switch {
	case r.Text == "":
		return nil // no commands
	case len(r.Text) > maxPostOperations:
		return fmt.Errorf("the commands have %d bytes, but the limit is %d", len(r.Text), maxPostOperations)
	}
	if faults := faultyLines(r.Text); len(faults) > 0 {
		return fmt.Errorf("line %d: %s", faults[0].Line, faults[0].Text)
	}
	return nil
}

// faultyLines checks post-registration commands and returns at most one fault per line. A line is
// faulty if it has a syntax error or would make the device register again.
func faultyLines(text string) (faults []api.LineFault) {
	number := 0
	for line := range strings.SplitSeq(text, "\n") {
		number++
		if strings.TrimSpace(line) == "" {
			continue
		}
		parsed, err := command.ParseBlanked(line) // SetPostOperations checks redacted secrets
		if wrong, ok := errors.AsType[*command.SyntaxError](err); ok {
			faults = append(faults, api.LineFault{Line: number, Text: fmt.Sprintf("column %d: %s", wrong.Column, command.BlankReason(wrong.Reason, text, nil))})
		} else if err == nil && registersAgain(&parsed[0]) {
			faults = append(faults, api.LineFault{Line: number, Text: parsed[0].Text + " is not allowed here, because it makes the device register again and would repeat endlessly"})
		}
	}
	return faults
}

// reregisteringResources lists, by object ID, the resources whose execution makes a device register again: Reboot,
// Factory Reset, Disable and Bootstrap-Request Trigger.
var reregisteringResources = map[uint16][]uint16{3: {4, 5}, 1: {4, 9}}

// registersAgain reports whether a command executes a resource that makes the device register again.
func registersAgain(l *command.Line) bool {
	if l.Verb == command.DeliverKeys {
		return true
	}
	if l.Verb != command.Execute && l.Verb != command.ExecuteLegacy || len(l.Paths) == 0 || l.Paths[0].Len() != 3 {
		return false
	}
	for _, resource := range reregisteringResources[l.Paths[0].Object()] {
		if l.Paths[0] == lwm2m.NewPath(l.Paths[0].Object(), l.Paths[0].Instance(), resource) {
			return true
		}
	}
	return false
}

// Commands returns the commands that a tenant's devices run after each Register, including their secrets.
func (p PostOperations) Commands(tenant string) (string, error) {
	d, _, err := postOperationsKind.Get(p.Group, tenant, postOperationsName)
	if err != nil {
		return "", err
	}
	return p.textOf(tenant, &d.Record)
}

// stored returns the post-registration commands of a tenant, and the registry of object definitions
// that identifies the secrets in those commands.
func (p PostOperations) stored(tenant string) (string, *model.Registry, error) {
	d, _, err := postOperationsKind.Get(p.Group, tenant, postOperationsName)
	text, sealErr := p.textOf(tenant, &d.Record)
	if sealErr != nil { // the user can still see and replace the redacted commands
		text = d.Record.Text
	}
	return text, p.Env.ModelOf(access.Stored(tenant)).WithSecrets(d.Record.Secrets), err
}

// PostOperations returns the commands that the caller's tenant runs after each Register, with secrets
// redacted. It implements api.PostOperations.
func (p PostOperations) PostOperations(by *access.Principal) (string, error) {
	text, registry, err := p.stored(by.Tenant)
	return command.Blank(text, registry), err
}

// SetPostOperations validates and stores the commands that the caller's tenant runs after each Register.
// Clients read these commands with secrets redacted; a line that is sent back in that form keeps its stored
// secret. The method implements api.PostOperations.
func (p PostOperations) SetPostOperations(ctx context.Context, by *access.Principal, text string) error {
	stored, registry, err := p.stored(by.Tenant)
	if err != nil {
		return err
	}
	text = restoreSecrets(plainLines(text), stored, registry)
	if err := command.CheckNotBlanked(text, registry); err != nil {
		return api.Refuse(api.ErrUnprocessable, "%v", err)
	}
	err = checkPostOperations(&postOperationsRecord{Text: text}) // the stored text is redacted, which would hide a fault
	if err != nil {
		return api.Refuse(api.ErrUnprocessable, "%v", err)
	}
	_, err = postOperationsKind.Put(ctx, p.Group, by, postOperationsName, p.recordOf(by.Tenant, text, registry), 0)
	return err
}

// restoreSecrets puts the secrets back into a command text that a client has read in redacted form and sent
// back. Each redacted line of text is replaced by its original from the argument stored. Several stored lines
// may look the same when redacted. They are restored only if the client sends all of them back, because
// otherwise it is unclear which line is meant.
func restoreSecrets(text, stored string, registry *model.Registry) string {
	lines := strings.Split(text, "\n")
	alike := map[string][]string{}
	for line := range strings.SplitSeq(stored, "\n") {
		if shown := command.Blank(line, registry); shown != line {
			alike[shown] = append(alike[shown], line)
		}
	}
	places := map[string][]int{}
	for i, line := range lines {
		places[line] = append(places[line], i)
	}
	for shown, originals := range alike {
		if len(places[shown]) == len(originals) {
			for k, i := range places[shown] {
				lines[i] = originals[k]
			}
		}
	}
	return strings.Join(lines, "\n")
}

// plainLines normalizes a text for storage. It removes a byte order mark and trailing white space, and
// converts CRLF line endings to LF.
func plainLines(text string) string {
	return strings.TrimRight(strings.ReplaceAll(textfile.TrimMark(text), "\r\n", "\n"), " \t\n")
}

// CheckPostOperations returns the faults in a text of post-registration commands, line by line, without
// storing anything. It implements api.PostOperations.
func (p PostOperations) CheckPostOperations(text string) []api.LineFault {
	text = plainLines(text)
	faults := faultyLines(text)
	if err := checkPostOperations(&postOperationsRecord{Text: text}); err != nil && len(faults) == 0 {
		faults = append(faults, api.LineFault{Text: err.Error()})
	}
	return faults
}

// CheckSave validates post-registration commands, and compares them with the stored ones, including their secrets.
func (p PostOperations) CheckSave(_ context.Context, by *access.Principal, _ string, item struct{ Text string }) (r api.ConfigResult, err error) {
	stored, registry, err := p.stored(by.Tenant)
	if err != nil {
		return r, err
	}
	text := restoreSecrets(plainLines(item.Text), stored, registry)
	if faults := p.CheckPostOperations(text); len(faults) > 0 {
		field := fmt.Sprintf("commands[%d]", max(faults[0].Line-1, 0))
		return r, api.RefuseField(api.ErrUnprocessable, field, "%s.", faults[0].Text)
	}
	if err := command.CheckNotBlanked(text, registry); err != nil {
		return r, api.RefuseField(api.ErrUnprocessable, "commands", "%v.", err)
	}
	r.SecretsDiffer = subtle.ConstantTimeCompare([]byte(text), []byte(stored)) == 0
	return r, nil
}
