package operationview

import (
	"encoding/json"
	"maps"
	"net/url"
	"strconv"
	"strings"

	"dormouse/actors/command"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/internal/util/msgcode"
	"dormouse/node/client"
	"dormouse/node/ui/web"
)

// Operation adds to an operation of the API the methods that pages need.
type Operation struct{ client.Operation }

// Load reads an operation by its ID, with the text details that [New] needs.
func Load(v *web.Visit, id string) (*Operation, error) {
	var o Operation
	query := url.Values{platform.TextDetailsParameter: {"true"}}
	segment := strings.ReplaceAll(url.PathEscape(id), ".", "%2E") // otherwise, the ID ".." would change the path
	if err := v.Get(platform.OperationsPath+"/"+segment, query, &o); err != nil {
		return nil, err
	}
	return &o, nil
}

// LoadPage reads one page of the operations that match an API query, with the text details that [New] needs. The
// cursor leads to the next page, and is "" on the last page.
func LoadPage(v *web.Visit, query url.Values) (list []Operation, cursor string, err error) {
	query = maps.Clone(query)
	query.Set(platform.TextDetailsParameter, "true")
	return web.GetListPage[Operation](v, platform.OperationsPath, platform.Operations, query)
}

// LoadOfDevice reads up to limit operations of a device, newest first.
func LoadOfDevice(v *web.Visit, id string, limit int) ([]Operation, error) {
	list, _, err := LoadPage(v, url.Values{
		"deviceId": {id}, "revert": {"true"}, "pageSize": {strconv.Itoa(limit)},
	})
	return list, err
}

// QueueCommand creates an operation from a command text, with the expiry and the wish to wake the device of the posted form,
// and returns its ID.
func QueueCommand(v *web.Visit, device, text string) (string, error) {
	expiresAt, err := TypedExpiry(v, v.Clock.Now)
	if err != nil {
		return "", err
	}
	o, err := v.API().CreateOperation(v.Context(), device, client.Request{Command: text, ExpiresAt: expiresAt, Wake: v.FormText("wake") != ""})
	if err != nil {
		return "", err
	}
	return o.ID, nil
}

// StateKey returns the operation's key in web.OperationLooks: its status, or "unknown" if it failed
// but the device may have carried it out.
func (o *Operation) StateKey() string {
	if o.Status == "FAILED" && msgcode.OfFailure(msgcode.Code(o.FailureCode), o.FailureReason) == msgcode.AnswerUnknown {
		return "unknown"
	}
	return o.Status
}

// Cancelled reports whether the operation has failed because it was cancelled.
func (o *Operation) Cancelled() bool {
	return o.Status == "FAILED" && o.FailureReason == "cancelled"
}

// Lines parses the command text. It returns nil if the text holds no LwM2M commands.
func (o *Operation) Lines() []command.Line {
	lines, err := command.ParseBlanked(o.Command.Text)
	if err != nil {
		return nil
	}
	return lines
}

// TextToRepeat returns the command text with which the operation can be run again. It returns "" if the API has
// redacted a secret in the text, because the text is then incomplete, or if the repetition would lose an expiry.
func (o *Operation) TextToRepeat() string {
	if strings.Contains(o.Command.Text, model.Blanked) || !o.ExpiresAt().IsZero() {
		return ""
	}
	return o.Command.Text
}

// result returns the result of a line, or nil if the line has not run yet.
func (o *Operation) result(line int) *client.LineResult {
	if line < len(o.Results) {
		return &o.Results[line]
	}
	return nil
}

// lineDetails returns the values in the texts of a line's result. They are empty if the line has not run yet.
func (o *Operation) lineDetails(line int) platform.LineDetails {
	if line < len(o.TextDetails.Lines) {
		return o.TextDetails.Lines[line]
	}
	return platform.LineDetails{}
}

// resultValues returns the values in the result of a command line, by LwM2M path. The map is empty if the result has no
// values.
func resultValues(r *client.LineResult) map[string]json.RawMessage {
	found := map[string]json.RawMessage{}
	if len(r.Values) > 0 && json.Unmarshal(r.Values, &found) != nil {
		return nil
	}
	return found
}
