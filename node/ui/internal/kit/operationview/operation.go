package ui

import (
	"encoding/json"
	"net/url"
	"strconv"
	"strings"

	"dormouse/actors/command"
	"dormouse/actors/operations"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/node/client"
)

// operation adds to an operation of the API the methods that pages need.
type operation struct{ client.Operation }

// operation reads an operation by its ID.
func (v *visit) operation(id string) (*operation, error) {
	o, err := v.api().Operation(v.Context(), id)
	if err != nil {
		return nil, err
	}
	return &operation{*o}, nil
}

// deviceOperations reads up to limit operations of a device, newest first.
func (v *visit) deviceOperations(id string, limit int) ([]operation, error) {
	list, _, err := getListPage[operation](v, platform.OperationsPath, platform.Operations, url.Values{"deviceId": {id}, "revert": {"true"}, "pageSize": {strconv.Itoa(limit)}})
	return list, err
}

// queueCommand creates an operation from a command text, and returns its ID.
func (v *visit) queueCommand(device, text string) (string, error) {
	o, err := v.api().CreateOperation(v.Context(), device, client.Request{Command: text})
	if err != nil {
		return "", err
	}
	return o.ID, nil
}

// stateKey returns the operation's key in operationStates: its status, or "unknown" if it failed
// but the device may have carried it out.
func (o *operation) stateKey() string {
	if o.Status == "FAILED" && operations.IsUnknown(o.FailureReason) {
		return "unknown"
	}
	return o.Status
}

func (o *operation) cancelled() bool {
	return o.Status == "FAILED" && o.FailureReason == "cancelled"
}

// lines parses the command text. It returns nil if the text holds no LwM2M commands.
func (o *operation) lines() []command.Line {
	lines, err := command.ParseBlanked(o.Command.Text)
	if err != nil {
		return nil
	}
	return lines
}

// textToRepeat returns the command text, or "" if a secret in it was blanked out.
func (o *operation) textToRepeat() string {
	if strings.Contains(o.Command.Text, model.Blanked) {
		return ""
	}
	return o.Command.Text
}

// result returns the result of a line, or nil if the line has not run yet.
func (o *operation) result(line int) *client.LineResult {
	if line < len(o.Results) {
		return &o.Results[line]
	}
	return nil
}

// resultValues returns the values of a result by path. It is empty if the result has none.
func resultValues(r *client.LineResult) map[string]json.RawMessage {
	found := map[string]json.RawMessage{}
	if len(r.Values) > 0 && json.Unmarshal(r.Values, &found) != nil {
		return nil
	}
	return found
}
