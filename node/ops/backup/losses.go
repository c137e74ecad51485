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

// keyForm describes the key layout of a record class. It determines whether the affected devices and times can be
// derived from a lost range of keys.
type keyForm int

const (
	noDevice  keyForm = iota
	anyDevice         // the records belong to the shard's devices, but are not ordered by them
	deviceFirst
	seriesKey
	operationKey
)

// recordKind is a category of data, such as "measurements", in the report of what was lost from a damaged store.
type recordKind struct {
	name string
	form keyForm
	// controlsAccess is true if losing such records could make revoked access valid again.
	controlsAccess bool
	classes        []wire.Class
}

var recordKinds = []recordKind{
	{"measurements", seriesKey, false, []wire.Class{wire.ClassMeasurement, wire.ClassChunk}},
	{`names and units of measurements, whose values now have the type "salvaged"`, anyDevice, false, []wire.Class{wire.ClassShape}},
	{"events and cleared alarms", seriesKey, false, []wire.Class{wire.ClassReport}},
	{"active alarms", anyDevice, false, []wire.Class{wire.ClassAlarm}},
	{"operations", operationKey, false, []wire.Class{wire.ClassOperation}},
	{"lists of operations", deviceFirst, false, []wire.Class{wire.ClassActive, wire.ClassByDevice}},
	{"last known values", deviceFirst, false, []wire.Class{wire.ClassValue, wire.ClassFields}},
	{"devices and their registrations", deviceFirst, true, []wire.Class{wire.ClassRegistration, wire.ClassContact, wire.ClassGateway}},
	{"device configurations and keys", deviceFirst, true, []wire.Class{wire.ClassCredentials, wire.ClassProvision, wire.ClassBootstrap}},
	{"the replaced keys of deleted devices", noDevice, false, []wire.Class{wire.ClassDeletion}},
	{"the times up to which devices have been erased", noDevice, false, []wire.Class{wire.ClassCutoff}},
	{"the readings that Parquet archives must remove", noDevice, false, []wire.Class{wire.ClassRetraction}},
	{"requests to wake devices, and the counts of their calls", noDevice, false, []wire.Class{wire.ClassWake}},
	{"DTLS sessions", deviceFirst, true, []wire.Class{wire.ClassSecret, wire.ClassSideSessions, wire.ClassResumption}},
	{"connection histories", deviceFirst, false, []wire.Class{wire.ClassEvent, wire.ClassHandshakes, wire.ClassDiary}},
	{"the progress of updates, campaigns, profiles and alarm rules", deviceFirst, false,
		[]wire.Class{wire.ClassFirmware, wire.ClassCampaigns, wire.ClassDesired, wire.ClassRuleState}},
	{"managed objects, group memberships and external IDs", deviceFirst, false, []wire.Class{wire.ClassObject, wire.ClassRelation, wire.ClassExternal}},
	{"files and firmware images", deviceFirst, false, []wire.Class{wire.ClassBinary, wire.ClassFile, wire.ClassBytes, wire.ClassImage}},
	{"payloads for decoders", anyDevice, false, []wire.Class{wire.ClassDecoding, wire.ClassPayload}},
	{"timers of devices", anyDevice, false, []wire.Class{wire.ClassTimer}},
	{"indexes for lists, which are built again", noDevice, false, []wire.Class{wire.ClassTimeline, wire.ClassOperationIndex, wire.ClassOwned}},
	{"routing entries and reserved identities", noDevice, false, []wire.Class{wire.ClassAddress, wire.ClassSecure, wire.ClassCID, wire.ClassClaim, wire.ClassName}},
	{"bulk operations, campaigns and imports", noDevice, false, []wire.Class{wire.ClassBulk, wire.ClassJob, wire.ClassPiece}},
	{"data that waits to be forwarded", noDevice, false, []wire.Class{wire.ClassChange, wire.ClassReader, wire.ClassDeadLetter, wire.ClassRealtime}},
	{"tenants, users and tokens", noDevice, true, []wire.Class{wire.ClassTenant, wire.ClassUser, wire.ClassToken, wire.ClassLock}},
	{"device types, rules, trusted certificates, revocations and other settings", noDevice, true, []wire.Class{wire.ClassDefinition}},
	{"the audit log", noDevice, false, []wire.Class{wire.ClassAudit}},
	{"the replication log, which matters only for the last writes before a crash", noDevice, false, []wire.Class{wire.ClassLog}},
	{"the server's own bookkeeping", noDevice, false, []wire.Class{wire.ClassMeta, wire.ClassOnce, wire.ClassJournal, wire.ClassRaft, wire.ClassStaged, wire.ClassNode}},
}

func kindOf(class wire.Class) (recordKind, bool) {
	for _, kind := range recordKinds {
		if slices.Contains(kind.classes, class) {
			return kind, true
		}
	}
	return recordKind{}, false
}

// describeLosses converts the key ranges that were lost from a damaged store into a report for users, which names the
// affected kinds of data, devices and times. It looks up the devices in s, the salvaged store.
func describeLosses(s *store.Store, losses []store.Loss) ([]Loss, error) {
	described := []Loss{}
	for _, l := range losses {
		d := Loss{What: l.What, IsCorrected: l.IsCorrected, Until: l.Until.UTC()}
		controlsAccess := len(l.Ranges) == 0
		for _, r := range l.Ranges {
			kind, isInUse := kindOf(r.Class)
			if !isInUse {
				continue
			}
			a, err := describeRange(s, r, kind)
			if err != nil {
				return nil, err
			}
			d.Affected = append(d.Affected, a)
			controlsAccess = controlsAccess || kind.controlsAccess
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
func describeRange(s *store.Store, r store.KeyRange, kind recordKind) (a Affected, err error) {
	a = Affected{Kind: kind.name, Shard: api.ShardName(r.Shard)}
	// The ends of the range may be shortened keys.
	first := slices.Concat(r.From, make([]byte, seriesEnd))
	last := slices.Concat(r.To, bytes.Repeat([]byte{0xff}, seriesEnd))
	var firstDevice, lastDevice []byte
	switch kind.form {
	case noDevice:
		return a, nil
	case deviceFirst:
		firstDevice = first[:8]
		lastDevice = last[:8]
	case seriesKey:
		a.From, a.To = seriesTimes(first, last, r.Class)
		if bytes.HasPrefix(last, first[:seriesDevice]) {
			firstDevice = first[seriesDevice:seriesOffset]
			lastDevice = last[seriesDevice:seriesOffset]
		}
	case operationKey:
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
