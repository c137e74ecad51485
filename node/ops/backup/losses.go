package backup

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/records"
	"dormouse/node/api"
	"dormouse/persistence/store"
)

// Loss describes a damaged part of a salvaged store.
type Loss struct {
	What string `json:"what"`
	// IsCorrected is true if a flipped bit was corrected, so that nothing is lost.
	IsCorrected bool `json:"corrected,omitempty"`
	// Affected lists the records that the damaged part may have held. It is empty if they are unknown.
	Affected []Affected `json:"affected,omitempty"`
	// Until is the time up to which a damaged log was written.
	Until time.Time `json:"until,omitzero"`
	// MayReviveAccess is true if the loss may have undone the deletion, change or revocation of a key, a user, a token
	// or a trusted certificate, so that it is valid again.
	MayReviveAccess bool `json:"mayReviveAccess,omitempty"`
}

// Affected describes records of one kind in one shard that may have been lost from a damaged store. Devices, From and
// To narrow down whose records they were and which period they covered, and are empty if that is unknown.
type Affected struct {
	Kind    string           `json:"kind"`
	Shard   string           `json:"shard"`
	Devices []AffectedDevice `json:"devices,omitempty"`
	From    time.Time        `json:"from,omitzero"`
	To      time.Time        `json:"to,omitzero"`
}

// AffectedDevice identifies a device whose records may have been lost from a damaged store. Name is its endpoint name,
// or empty if the name was lost too.
type AffectedDevice struct {
	ID   string `json:"id"`
	Name string `json:"name,omitempty"`
}

// rowOfRange returns the declaration that describes the records in a lost range of keys, or nil if the class is not in use.
// For a range with several kinds, it returns the first row of the class, without the layout of its keys.
func rowOfRange(r store.KeyRange) *records.Row {
	switch r.Class {
	case wire.ClassLog:
		return &records.Row{Label: records.Label{Text: "the replication log, which matters only for the last writes before a crash"}}
	case wire.ClassRaft, wire.ClassStaged, wire.ClassNode:
		return &records.Row{Label: records.Bookkeeping}
	}
	row := records.Declared.Find(r.Class, r.From)
	if row != nil && row == records.Declared.Find(r.Class, r.To) {
		return row
	}
	for row := range records.Declared.Where(func(row *records.Row) bool { return row.Class == r.Class }) {
		return &records.Row{Label: row.Label}
	}
	return nil
}

// describeLosses converts the key ranges that were lost from a damaged store into a report for users, which names the
// affected kinds of data, devices and times. It looks up the devices in s, the salvaged store.
func describeLosses(s *store.Store, losses []store.Loss) ([]Loss, error) {
	described := []Loss{}
	for _, l := range losses {
		d := Loss{What: l.What, IsCorrected: l.IsCorrected, Until: l.Until.UTC()}
		controlsAccess := len(l.Ranges) == 0
		for _, r := range l.Ranges {
			row := rowOfRange(r)
			if row == nil {
				continue
			}
			a, err := describeRange(s, r, row)
			if err != nil {
				return nil, err
			}
			d.Affected = append(d.Affected, a)
			controlsAccess = controlsAccess || row.Label.ControlsAccess
		}
		d.MayReviveAccess = controlsAccess && !l.IsCorrected
		described = append(described, d)
	}
	return described, nil
}

// These constants are the byte offsets of the fields in the key of a measurement or event. The layout, with sizes in
// bytes, is tenant(2) bucket(2) device(8) offset(4) n(2).
const seriesBucket, seriesDevice, seriesOffset, seriesEnd = 2, 4, 12, 16

// describeRange returns the devices and the time span that a lost key range may have covered. It leaves out whatever
// cannot be derived from the keys.
func describeRange(s *store.Store, r store.KeyRange, row *records.Row) (a Affected, err error) {
	a = Affected{Kind: row.Label.Text, Shard: api.ShardName(r.Shard)}
	if !row.Label.ConcernsDevices {
		return a, nil
	}
	// The ends of the range may be shortened keys.
	first := slices.Concat(r.From[len(row.Kind):], make([]byte, seriesEnd))
	last := slices.Concat(r.To[len(row.Kind):], bytes.Repeat([]byte{0xff}, seriesEnd))
	var firstDevice, lastDevice []byte
	switch row.Key {
	case records.DeviceOnly, records.DeviceFirst:
		firstDevice = first[:8]
		lastDevice = last[:8]
	case records.Series:
		a.From, a.To = seriesTimes(first, last, r.Class)
		if bytes.HasPrefix(last, first[:seriesDevice]) {
			firstDevice = first[seriesDevice:seriesOffset]
			lastDevice = last[seriesDevice:seriesOffset]
		}
	case records.OperationFirst:
		if len(r.From) >= 8 && len(r.To) >= 8 {
			a.From = ids.Operation(binary.BigEndian.Uint64(first)).Time().UTC()
			a.To = ids.Operation(binary.BigEndian.Uint64(last)).Time().UTC()
		}
	}
	a.Devices, err = devicesBetween(s, r.Shard, firstDevice, lastDevice)
	return a, err
}

// seriesTimes returns a time range that includes all measurements or events with keys from first to last. It returns
// zero times if the key range is open-ended or spans several tenants.
func seriesTimes(first, last []byte, class wire.Class) (from, to time.Time) {
	isOpenEnded := binary.BigEndian.Uint16(first[seriesBucket:]) == 0 || last[seriesBucket] == 0xff
	if isOpenEnded || !bytes.HasPrefix(last, first[:seriesBucket]) { // or it covers several tenants
		return from, to
	}
	length := series.Bucket(1).Start()
	fromOffset := int64(0)
	toOffset := length
	if bytes.HasPrefix(last, first[:seriesOffset]) {
		fromOffset = int64(binary.BigEndian.Uint32(first[seriesOffset:]))
		if class != wire.ClassChunk { // a chunk has the key of its first measurement
			toOffset = min(length, int64(binary.BigEndian.Uint32(last[seriesOffset:])))
		}
	}
	start := func(key []byte) int64 { return series.Bucket(binary.BigEndian.Uint16(key[seriesBucket:])).Start() }
	return time.UnixMilli(start(first) + fromOffset).UTC(), time.UnixMilli(start(last) + toOffset).UTC()
}

// devicesBetween returns the shard's devices whose IDs lie between first and last inclusive, sorted by name. If both
// are nil, it returns all of the shard's devices.
func devicesBetween(s *store.Store, shard ids.Shard, first, last []byte) (devices []AffectedDevice, err error) {
	names := map[uint64]string{}
	for _, class := range []wire.Class{wire.ClassContact, wire.ClassProvision, wire.ClassRegistration} { // any of them may be lost
		err = s.Scan(shard, class, first, wire.PrefixEnd(last), false, func(key, value []byte) bool {
			id := binary.BigEndian.Uint64(key)
			names[id] = cmp.Or(deviceNameIn(class, value), names[id])
			return true
		})
		if err != nil {
			return nil, err
		}
	}
	for id, name := range names {
		devices = append(devices, AffectedDevice{ids.Object(id).String(), name})
	}
	slices.SortFunc(devices, func(a, b AffectedDevice) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID)) })
	return devices, nil
}

func deviceNameIn(class wire.Class, value []byte) string {
	switch class {
	case wire.ClassRegistration:
		r, err := endpoint.ParseRegistration(value)
		if err == nil {
			return r.Name
		}
	case wire.ClassProvision:
		p, err := endpoint.ParseProvision(value)
		if err == nil {
			return p.Device.Endpoint
		}
	}
	return ""
}
