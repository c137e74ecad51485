package platform

import "fmt"

// OperationChange is a client's change of an operation. The server carries out those of
// LwM2M devices itself: of them a client may change the status alone, to end one. Those of
// other devices are their agents', which say what became of them.
type OperationChange struct {
	Status Status `json:"status"`           // "" for what stays
	Reason string `json:"reason,omitempty"` // failureReason
	// Fragments are the other members, without those that are the server's; null removes.
	Fragments Fragments `json:"fragments,omitempty"`
}

// ParseOperationChange reads the body of a PUT.
func ParseOperationChange(body []byte) (c OperationChange, err error) {
	r := newReader(body)
	status := r.text("status")
	c.Reason = r.text("failureReason")
	c.Fragments = r.fragments.Without(serversOperation...)
	if r.err != nil {
		return OperationChange{}, r.err
	}
	if status == "" {
		if len(c.Fragments) == 0 {
			return OperationChange{}, errNoStatus
		}
		return c, nil
	}
	if c.Status, err = ParseStatus(status); err != nil {
		return OperationChange{}, err
	}
	return c, nil
}

var errNoStatus = fmt.Errorf("%w: status is missing", ErrShape)

// serversOperation are the members of an operation that no client changes, and those that
// OperationChange has fields for. A client writes back what it read: they are passed over.
var serversOperation = []string{"id", "self", "deviceId", "deviceName", "creationTime", "lastUpdated", "status", "failureReason", resultsName, waitingName, creatorName}

// Ends is an error unless the change is one that the operation of an LwM2M device may get:
// of its status and the reason alone. What a client read it may write back, as it was.
func (c OperationChange) Ends(p *Operation) error {
	shown, err := ParseFragments(AppendOperation(nil, p, ""))
	if err != nil {
		return err
	}
	// The result may have come since the client read the operation.
	if name := withoutResult(c.Fragments).Other(withoutResult(shown)); name != "" {
		return fmt.Errorf("%w: %s cannot be changed: of an operation of an LwM2M device a client may change the status alone, to FAILED", ErrShape, name)
	}
	if c.Status == "" {
		return errNoStatus
	}
	return nil
}

func withoutResult(f Fragments) Fragments {
	f = f.Without(FirmwareStatusFragment)
	command, err := ParseFragments(f.Get(commandName))
	if err != nil {
		return f
	}
	return f.With(commandName, command.Without("result").Append(nil))
}

// Append appends the body of a PUT.
func (c OperationChange) Append(dst []byte) []byte {
	o := newObject(dst)
	o.optional("status", string(c.Status))
	o.optional("failureReason", c.Reason)
	o.fragments(c.Fragments)
	return o.close()
}

// Report is the change as an agent makes it: beside the status it says the result of a
// command text, and any fragments. It cannot say another text than p has.
func (c OperationChange) Report(p *Operation) (result *string, kept Fragments, err error) {
	raw := c.Fragments.Get(commandName)
	if raw == nil || isNull(raw) {
		return nil, p.Fragments.Merge(c.Fragments.Without(commandName)), nil
	}
	command, err := ParseFragments(raw)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %s is no object", ErrShape, commandName)
	}
	r := reader{fragments: command}
	text := r.pointer("text")
	result = r.pointer("result")
	if r.err == nil && text != nil && *text != p.Text {
		r.err = fmt.Errorf("%w: %s.text cannot be changed", ErrShape, commandName)
	}
	rest := command.Without("text", "result")
	change := c.Fragments.Without(commandName)
	if len(rest) > 0 {
		change = change.With(commandName, rest.Append(nil))
	}
	return result, p.Fragments.Merge(change), r.err
}
