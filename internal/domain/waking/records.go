package waking

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
)

// The first byte of a key of wire.ClassWake is the kind of the record.
const (
	KindDevice  = 'd' // endpoint(8) tenant -> Device
	KindRequest = 'q' // tenant 0 bulk(1) operation(8) -> endpoint(8)
	KindStatus  = 's' // endpoint(8) operation(8) tenant -> platform.Wake
)

const recordVersion = 1

// Lane is a queue of requests. The requests of bulk operations have their own lane, so that an urgent command does not
// wait behind them.
type Lane struct {
	Tenant string // in its stored form
	IsBulk bool
}

// Prefix returns the start of the keys of the lane's requests.
func (l Lane) Prefix() []byte {
	key := append([]byte{KindRequest}, l.Tenant...)
	if l.IsBulk {
		return append(key, 0, 1)
	}
	return append(key, 0, 0)
}

// Request is an operation's wish to wake its device, about which no final decision has been made.
type Request struct {
	Lane
	Operation ids.Operation
	Endpoint  ids.Endpoint
}

// ParseRequest decodes a record of KindRequest.
func ParseRequest(key, value []byte) (Request, error) {
	tenant, rest, _ := bytes.Cut(key[1:], []byte{0})
	if len(rest) != 9 || len(value) != 8 {
		return Request{}, fmt.Errorf("cannot decode a stored request: %w", wire.ErrFields)
	}
	lane := Lane{string(tenant), rest[0] == 1}
	return Request{lane, ids.Operation(binary.BigEndian.Uint64(rest[1:])), ids.Endpoint(binary.BigEndian.Uint64(value))}, nil
}

// Key returns the key of the request's record.
func (r Request) Key() []byte { return r.Operation.Append(r.Prefix()) }

func (r Request) deviceKey() []byte {
	return append(r.Endpoint.Append([]byte{KindDevice}), r.Tenant...)
}

// statusKey has the tenant because a status can quote that tenant's provider, and must not follow a device that moves.
func statusKey(tenant string, e ids.Endpoint, op ids.Operation) []byte {
	return slices.Concat([]byte{KindStatus}, wire.DeviceOperationKey(e, op), []byte(tenant))
}

// Queue stores the request.
func (r Request) Queue(b *wire.Batch) {
	b.Put(wire.ClassWake, r.Key(), wire.EndpointKey(r.Endpoint))
	r.putStatus(b, platform.Wake{State: platform.WakeRequested})
}

// Drop deletes the request, and the status of its operation.
func (r Request) Drop(b *wire.Batch) {
	b.Delete(wire.ClassWake, r.Key())
	b.Delete(wire.ClassWake, statusKey(r.Tenant, r.Endpoint, r.Operation))
}

// Settle deletes the request, so that it can never lead to another call, and stores the status of its operation.
func (r Request) Settle(b *wire.Batch, status platform.Wake) {
	b.Delete(wire.ClassWake, r.Key())
	r.putStatus(b, status)
}

// RecordCall stores the record of the device, and settles the request with the device's last call.
func (r Request) RecordCall(b *wire.Batch, d Device) {
	b.Put(wire.ClassWake, r.deviceKey(), encode(d))
	r.Settle(b, d.Last)
}

func (r Request) putStatus(b *wire.Batch, status platform.Wake) {
	b.Put(wire.ClassWake, statusKey(r.Tenant, r.Endpoint, r.Operation), encode(status))
}

// ReadDevice returns the record of the request's device, which is zero if there were no recent calls.
func (r Request) ReadDevice(state wire.Reader, shard ids.Shard) (d Device, err error) {
	value, found, err := state.Get(shard, wire.ClassWake, r.deviceKey(), nil)
	if err == nil && found {
		err = decode(value, &d)
	}
	return d, err
}

// ReadStatus returns the status that a tenant, given by its stored name, has for an operation, or nil if it has none.
func ReadStatus(state wire.Reader, tenant string, e ids.Endpoint, op ids.Operation) (status *platform.Wake, err error) {
	value, found, err := state.Get(op.Shard(), wire.ClassWake, statusKey(tenant, e, op), nil)
	if err == nil && found {
		err = decode(value, &status)
	}
	return status, err
}

// IsObsolete reports whether a record is a status whose operation is deleted, or holds the calls of a device before
// yesterday. Requests are never obsolete, because their lane deletes them.
func IsObsolete(state wire.Reader, shard ids.Shard, key, value []byte, today Day) (bool, error) {
	switch key[0] {
	case KindStatus:
		_, exists, err := state.Get(shard, wire.ClassOperation, key[min(9, len(key)):min(17, len(key))], nil)
		return err == nil && !exists, err
	case KindDevice:
		var d Device
		err := decode(value, &d)
		return err == nil && d.Day < today-1, err
	}
	return false, nil
}

func encode(record any) []byte { return append([]byte{recordVersion}, platform.Encode(record)...) }

func decode(value []byte, record any) error {
	if len(value) == 0 || value[0] != recordVersion || json.Unmarshal(value[1:], record) != nil {
		return fmt.Errorf("cannot decode a stored record: %w", wire.ErrFields)
	}
	return nil
}

// EndpointOf returns the device that the key of a record names, or 0 for the key of a request.
func EndpointOf(key []byte) ids.Endpoint {
	if len(key) < 9 || key[0] == KindRequest {
		return 0
	}
	return ids.Endpoint(binary.BigEndian.Uint64(key[1:]))
}
