package operations

import (
	"cmp"
	"encoding/json"

	"dormouse/actors/changelog"
	"dormouse/actors/command"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
)

// Log appends an operation, with its secrets redacted, to the change log that feeds data forwarding. The
// argument before is the operation's previous status, or 0 for a new operation. Nothing is logged unless the
// status has changed.
func Log(b *wire.Batch, s *changelog.Subject, before Status, op *Operation) {
	if op.Status == before || !s.Wants(changelog.Operations) {
		return
	}
	p := platform.Operation{Text: op.Text, Results: json.RawMessage(op.Results), Result: op.Output, Failure: op.Failure}
	p.Fragments, _ = platform.ParseFragments([]byte(op.Extra)) // an empty Extra yields no fragments
	command.BlankOperation(&p, s.Model)
	shown := Operation{
		ID: op.ID, Endpoint: op.Endpoint, Device: op.Device, Status: op.Status, Retry: op.Retry, Updated: op.Updated, Creator: op.Creator,
		Text: p.Text, Results: string(p.Results), Output: p.Result, Failure: p.Failure, FailureCode: op.FailureCode,
	}
	if len(p.Fragments) > 0 {
		shown.Extra = string(p.Fragments.Append(nil))
	}
	shown.BlankURLs()
	action := changelog.Updated
	if before == 0 {
		action = changelog.Created
	}
	s.Append(b, changelog.Operations, action, shown.Append(wire.AppendText(nil, s.Name())))
}

// BlankURLs redacts the credentials in all URLs that the operation has in the clear.
func (o *Operation) BlankURLs() {
	for _, text := range []*string{&o.Text, &o.Extra, &o.Results, &o.Output, &o.Failure} {
		*text = changelog.BlankURLs(*text)
	}
}

// LogDeletion records in the change log that an API client has deleted an operation.
func LogDeletion(b *wire.Batch, s *changelog.Subject, id ids.Operation) {
	if s.Wants(changelog.Operations) {
		s.LogDeletion(b, changelog.Operations, changelog.Deletion{ID: id.String()})
	}
}

// ParseLogged decodes the body of a change log entry that Log wrote, and returns the operation and the
// name of its device.
func ParseLogged(body []byte) (op *Operation, deviceName string, err error) {
	f := wire.NewFields(body)
	deviceName = f.Text()
	op, err = Parse(f.Rest())
	return op, deviceName, cmp.Or(err, f.Err())
}
