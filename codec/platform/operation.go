package platform

import (
	"encoding/json"
	"time"

	"dormouse/codec/ids"
)

// Status of an operation, in the platform's words.
type Status string

const (
	Pending    Status = "PENDING"
	Executing  Status = "EXECUTING"
	Successful Status = "SUCCESSFUL"
	Failed     Status = "FAILED"
)

// ParseStatus reads one of the four words.
func ParseStatus(s string) (Status, error) {
	switch status := Status(s); status {
	case Pending, Executing, Successful, Failed:
		return status, nil
	}
	return "", wrongShape("status %q is not valid: it must be PENDING, EXECUTING, SUCCESSFUL or FAILED", s)
}

// Operation is one operation of the device control API: a shell command.
type Operation struct {
	ID         ids.Operation   `json:"id"`
	Device     ids.Object      `json:"device"`
	DeviceName string          `json:"deviceName,omitempty"`
	Status     Status          `json:"status"`
	Created    time.Time       `json:"created"`
	Updated    time.Time       `json:"updated"`
	Creator    string          `json:"creator,omitempty"` // who made it, as tenant/name
	Text       string          `json:"text"`              // c8y_Command.text, "" for an operation without one
	Result     string          `json:"result,omitempty"`  // c8y_Command.result
	Results    json.RawMessage `json:"results,omitempty"` // dormouse_Results: an array with a result per line, nil for none
	Failure    string          `json:"failure,omitempty"` // failureReason
	Retry      bool            `json:"retry,omitempty"`   // may run twice rather than end unknown
	// Fragments is all else of the creation. What c8y_Command held beside its
	// text stands here under that name.
	Fragments Fragments `json:"fragments,omitempty"`
	Waiting   *Waiting  `json:"waiting,omitempty"` // dormouse_Waiting: why it is PENDING, nil where it is not

	// FailureCode is dormouse_FailureCode, the meaning of Failure for programs. Most failures have no code.
	FailureCode string `json:"failureCode,omitempty"`
	// Hidden is dormouse_Hidden. It is true if the command and its results were removed for a limited user.
	Hidden bool `json:"hidden,omitempty"`
}

// OperationsPath is where operations are found.
const OperationsPath = "/devicecontrol/operations"

const (
	commandName = "c8y_Command"
	resultsName = "dormouse_Results"
	waitingName = "dormouse_Waiting"
	creatorName = "creator"

	failureCodeName = "dormouse_FailureCode"
	hiddenName      = "dormouse_Hidden"
)

// reservedOperation are the members that Operation has fields for, and those
// that are the server's to say.
var reservedOperation = []string{"id", "self", "deviceId", "deviceName", "status", "creationTime", "lastUpdated",
	commandName, resultsName, waitingName, creatorName, "failureReason", "retry", TextDetailsFragment, failureCodeName, hiddenName}

// AppendOperation appends the operation as the platform shows it; base is as
// for AppendManagedObject.
func AppendOperation(dst []byte, p *Operation, base string) []byte {
	o := newObject(dst)
	o.text("id", p.ID.String())
	o.text("self", base+OperationsPath+"/"+p.ID.String())
	o.text("deviceId", p.Device.String())
	o.optional("deviceName", p.DeviceName)
	o.text("status", string(p.Status))
	o.time("creationTime", p.Created)
	o.time("lastUpdated", p.Updated)
	o.optional(creatorName, p.Creator)
	o.optional("failureReason", p.Failure)
	o.optional(failureCodeName, p.FailureCode)
	if p.Hidden {
		o.raw(hiddenName, json.RawMessage("true"))
	}
	if p.Retry {
		o.raw("retry", json.RawMessage("true"))
	}
	if p.Waiting != nil {
		o.name(waitingName)
		o.buf = p.Waiting.append(o.buf)
	}
	if p.Text != "" || p.Result != "" || p.Fragments.Get(commandName) != nil {
		o.name(commandName)
		o.buf = appendCommand(o.buf, p.Text, p.Result, p.Fragments)
	}
	if len(p.Results) > 0 {
		o.raw(resultsName, p.Results)
	}
	o.fragments(p.Fragments.Without(commandName))
	return o.close()
}

// appendCommand joins the text, the result and what else the command held.
func appendCommand(dst []byte, text, result string, f Fragments) []byte {
	o := newObject(dst)
	o.optional("text", text)
	o.optional("result", result)
	// What is kept under the name was parsed once; if it no longer is an
	// object, the command is shown without it.
	if rest, err := ParseFragments(f.Get(commandName)); err == nil {
		o.fragments(rest.Without("text", "result"))
	}
	return o.close()
}

// ParseOperation reads what AppendOperation wrote, as a client does.
func ParseOperation(body []byte) (p Operation, err error) {
	r := newReader(body)
	id, status := r.text("id"), r.text("status")
	p.DeviceName, p.Failure, p.Creator = r.text("deviceName"), r.text("failureReason"), r.text(creatorName)
	p.FailureCode, p.Hidden = r.text(failureCodeName), r.bool(hiddenName)
	p.Created, p.Updated = r.time("creationTime"), r.time("lastUpdated")
	if r.err != nil {
		return Operation{}, r.err
	}
	n, result, err := takeCommand(r.fragments)
	if err != nil {
		return Operation{}, err
	}
	if p.ID, err = ids.ParseOperation(id); err != nil {
		return Operation{}, wrongShape("the id %q is not valid: %w", id, err)
	}
	if p.Status, err = ParseStatus(status); err != nil {
		return Operation{}, err
	}
	p.Device, p.Text, p.Result, p.Retry, p.Fragments = n.Device, n.Text, result, n.Retry, n.Fragments
	p.Results = r.fragments.Get(resultsName)
	if details := r.fragments.Get(TextDetailsFragment); details != nil {
		p.Fragments = p.Fragments.With(TextDetailsFragment, details)
	}
	p.Waiting, err = parseWaiting(r.fragments.Get(waitingName))
	return p, err
}

// takeCommand reads what creation and representation have in common.
func takeCommand(f Fragments) (n NewOperation, result string, err error) {
	r := reader{fragments: f}
	device, retry := r.text("deviceId"), r.bool("retry")
	if r.err != nil {
		return n, "", r.err
	}
	if n.Device, err = ids.ParseObject(device); err != nil {
		return NewOperation{}, "", wrongShape("%s %q is not a valid managed object ID", Field("deviceId"), device)
	}
	var command Fragments
	if raw := f.Get(commandName); raw != nil && !isNull(raw) {
		if command, err = ParseFragments(raw); err != nil {
			return NewOperation{}, "", wrongShape("%s must be an object with the field %q", Field(commandName), Field("text"))
		}
	}
	r = reader{fragments: command}
	n.Text, result = r.text("text"), r.text("result")
	if r.err != nil {
		return NewOperation{}, "", r.err
	}
	n.Retry = retry
	n.Fragments = f.Without(reservedOperation...)
	if rest := command.Without("text", "result"); len(rest) > 0 {
		n.Fragments = n.Fragments.With(commandName, rest.Append(nil))
	}
	return n, result, nil
}
