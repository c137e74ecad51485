package platform

// OperationChange is an API client's update to an operation. The server executes the operations of
// LwM2M devices itself, so a client may change only their status, in order to end them. Operations of
// other devices are executed by external agents, which use updates to report the outcome.
type OperationChange struct {
	Status Status `json:"status"`           // empty to leave the status unchanged
	Reason string `json:"reason,omitempty"` // the failureReason field of the request
	// Fragments holds the remaining JSON fields, except those that the server sets. A null value
	// removes the fragment.
	Fragments Fragments `json:"fragments,omitempty"`
}

// ParseOperationChange parses the body of a PUT request for an operation. The body must contain a
// status or at least one fragment.
func ParseOperationChange(body []byte) (c OperationChange, err error) {
	r := newReader(body)
	status := r.text("status")
	c.Reason = r.text("failureReason")
	c.Fragments = r.fragments.Without(reservedOperationFields...)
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

var errNoStatus = wrongShape("the field status is missing")

// reservedOperationFields lists the JSON fields that are left out of OperationChange.Fragments, because they
// are read-only or have their own field in OperationChange. Read-only fields are ignored rather than
// rejected, because clients send back what they have read.
var reservedOperationFields = []string{"id", "self", "deviceId", "deviceName", "creationTime", "lastUpdated", "status", "failureReason", resultsName, waitingName, creatorName,
	TextDetailsFragment, failureCodeName, hiddenName}

// Ends checks that a client's update does nothing but end p, an operation of an LwM2M device, and returns an
// error otherwise. The update must set the status and may set the failure reason. Any other field must repeat
// the operation's current value.
func (c OperationChange) Ends(p *Operation) error {
	shown, err := ParseFragments(AppendOperation(nil, p, ""))
	if err != nil {
		return err
	}
	// Ignore the result, which may have arrived after the client read the operation.
	if name := withoutResult(c.Fragments).Other(withoutResult(shown)); name != "" {
		return wrongShape("%s cannot be changed: "+
			"the only change allowed for an operation of an LwM2M device is to set its status to FAILED", Field(name))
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

// Report applies an update from an external agent, which executes the operation p in place of the server. It
// returns the command's result, or nil if the agent reported none. The result kept holds p's fragments merged
// with the reported ones. It is an error if the update changes the command's text.
func (c OperationChange) Report(p *Operation) (result *string, kept Fragments, err error) {
	raw := c.Fragments.Get(commandName)
	if raw == nil || isNull(raw) {
		return nil, p.Fragments.Merge(c.Fragments.Without(commandName)), nil
	}
	command, err := ParseFragments(raw)
	if err != nil {
		return nil, nil, wrongShape("%s must be an object", Field(commandName))
	}
	r := reader{fragments: command}
	text := r.pointer("text")
	result = r.pointer("result")
	if r.err == nil && text != nil && *text != p.Text {
		r.err = wrongShape("%s cannot be changed", Field(commandName+".text"))
	}
	rest := command.Without("text", "result")
	change := c.Fragments.Without(commandName)
	if len(rest) > 0 {
		change = change.With(commandName, rest.Append(nil))
	}
	return result, p.Fragments.Merge(change), r.err
}
