package present

import (
	"encoding/json"
	"fmt"

	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/sealedrecord"
	"dormouse/codec/wire"
)

// These constants are the format versions of a stored managed object record. Version 2 adds the tenant.
const (
	ObjectVersion1 = 1
	ObjectVersion2 = 2
)

// Object decodes the stored record of a managed object that is not an LwM2M device. It returns the
// managed object and its tenant.
func Object(id ids.Object, value []byte) (m platform.ManagedObject, tenant string, err error) {
	_, record := sealedrecord.Cut(value)
	f := wire.NewFields(record)
	version := f.Byte()
	if version == ObjectVersion2 {
		tenant = f.Text()
	}
	m.ID = id
	m.Created = f.Time()
	m.Updated = f.Time()
	m.Type = f.Text()
	m.Name = f.Text()
	m.Owner = f.Text()
	fragments := f.Rest()
	if err := f.Err(); err != nil || version != ObjectVersion1 && version != ObjectVersion2 {
		return m, tenant, fmt.Errorf("cannot decode the stored record of managed object %s: %w", id, wire.ErrFields)
	}
	if m.Fragments, err = platform.ParseFragments(fragments); err != nil {
		return m, tenant, fmt.Errorf("cannot decode the stored record of managed object %s: %w", id, err)
	}
	return m, tenant, nil
}

// Operation converts a stored operation to its API representation. It fills in only the fields that the
// stored record contains.
func Operation(op *operations.Operation) (p platform.Operation, err error) {
	p = platform.Operation{
		ID: op.ID, Device: op.Device, Status: platform.Status(op.Status.String()),
		Created: op.Created(), Updated: op.Updated, Creator: op.Creator, Text: op.Text, Result: op.Output,
		Results: json.RawMessage(op.Results), Failure: op.Failure, FailureCode: string(op.FailureCode), Retry: op.Retry,
	}
	if op.Extra != "" {
		p.Fragments, err = platform.ParseFragments([]byte(op.Extra))
	}
	return p, err
}
