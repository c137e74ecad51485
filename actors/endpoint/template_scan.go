package endpoint

import (
	"encoding/binary"
	"slices"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

// These limits keep one call of ScanTemplates at about a millisecond.
const (
	MaxScannedDevices = 512
	maxScannedValues  = 4096
)

// scannedDevice holds what ScanTemplates has read from the store about one endpoint, in order to build its template.
type scannedDevice struct {
	id         ids.Endpoint
	kind       *scannedKind
	first, end int // the range of its resources in the list of all scanned resources
}

// scannedKind holds the registration data that a group of similar devices shares, and that goes into their templates.
// Parsing a registration costs several times more than reading it, so ScanTemplates parses only one for each group.
type scannedKind struct {
	common   []byte // see Shard.appendCommon
	observed bool
}

// appendKindKey appends to dst a cache key that is equal for the stored registrations of similar devices. The key omits
// per-device data, such as the name. It returns false if the record is malformed.
func appendKindKey(dst, record []byte) (key []byte, ok bool) {
	f := wire.NewFields(record)
	if !isRegistration(&f, format.Program()) {
		return dst, false
	}
	for tag, body, more := f.Section(); more; tag, body, more = f.Section() {
		// Records with equal keys must have the same scannedKind. Sections are therefore included by default, so that
		// adding one cannot make different kinds look equal.
		dst = append(dst, tag)
		switch tag {
		case tagIdentity:
			body.Time()  // Created
			body.Bytes() // Name
		case tagRegistration:
			dst = append(dst, body.Byte())
			body.Uint16() // Count
			body.Time()   // Since
		case tagFragments:
			body = wire.NewFields([]byte((&Settings{Fragments: string(body.Rest())}).mappingFragments()))
		case tagObservations, tagAttributes, tagHistory:
			body.Rest() // a template depends only on whether the section exists
		case tagLog, tagChanged, tagLooked, tagExtra, tagRefusals, tagReplacement:
			dst = dst[:len(dst)-1]
			continue
		}
		if body.CutOff() {
			return dst, false
		}
		dst = append(binary.AppendUvarint(dst, uint64(body.Len())), body.Rest()...)
	}
	return dst, f.Err() == nil
}

// scannedKinds caches the parsed registration data during one call of ScanTemplates, so that similar registrations are
// parsed only once.
type scannedKinds struct {
	byKey map[string]*scannedKind
	key   []byte // buffer that kindOf reuses
}

// kindOf returns the part of a stored registration that similar devices share, or nil if the record is malformed.
// Results are cached, so only the first of several similar records is parsed.
func (all *scannedKinds) kindOf(s *Shard, record []byte) *scannedKind {
	var ok bool
	all.key, ok = appendKindKey(all.key[:0], record)
	if !ok {
		return nil
	}
	kind := all.byKey[string(all.key)]
	if kind == nil {
		r, err := ParseRegistration(record)
		if err != nil {
			return nil
		}
		kind = &scannedKind{appendCommon(nil, r), r.observed()}
		all.byKey[string(all.key)] = kind
	}
	return kind
}

// ScanTemplates warms the cache of shared device state for a limited number of devices in the key range [from, to). A
// nil upper bound means no limit. It calls note with each device and the ID of its cache entry, and skips unreadable
// records.
//
// It returns the key at which to continue, or nil when the range is done.
func (s *Shard) ScanTemplates(from, to []byte, note func(ids.Endpoint, uint64)) (next []byte) {
	devices := make([]scannedDevice, 0, MaxScannedDevices)
	kinds := scannedKinds{byKey: map[string]*scannedKind{}}
	// The records are adjacent in the store, so a scan costs a fraction of reading them one by one.
	_ = s.Env.State.Scan(s.ID, wire.ClassRegistration, from, to, false, func(key, value []byte) bool {
		if len(devices) == MaxScannedDevices {
			next = slices.Clone(key)
			return false
		}
		id, malformed := ids.ParseEndpoint(key)
		if kind := kinds.kindOf(s, value); kind != nil && malformed == nil {
			devices = append(devices, scannedDevice{id: id, kind: kind})
		}
		return true
	})
	if len(devices) == 0 {
		return next
	}
	all, complete, err := s.scanResources(devices)
	if err != nil {
		return next
	}
	for _, d := range devices[:complete] {
		resources := all[d.first:d.end]
		slices.SortFunc(resources, func(a, b resource) int { return a.path.Compare(b.path) })
		if len(resources) > maxListed {
			resources = nil
		}
		note(d.id, s.templates.add(d.kind.common, d.kind.observed, resources))
	}
	if complete < len(devices) {
		// Skip at least the first device, which may have too many values for one scan.
		return wire.PrefixEnd(wire.EndpointKey(devices[max(0, complete-1)].id))
	}
	return next
}

// scanResources reads the stored resources of the given devices into one list, and records each device's range in that
// list. The devices must be sorted by ID. The scan has a size limit, so it also returns how many devices were read
// completely.
func (s *Shard) scanResources(devices []scannedDevice) (all []resource, complete int, err error) {
	all = make([]resource, 0, len(devices))
	from := wire.EndpointKey(devices[0].id)
	to := wire.PrefixEnd(wire.EndpointKey(devices[len(devices)-1].id))
	left := maxScannedValues
	err = s.Env.State.Scan(s.ID, wire.ClassValue, from, to, false, func(key, value []byte) bool {
		id, err := ids.ParseEndpoint(key)
		if err != nil {
			return true
		}
		for devices[complete].id < id {
			complete++
			devices[complete].first = len(all)
			devices[complete].end = len(all)
		}
		p, _, malformed := lwm2m.ParseStoredPath(key[8:])
		if v, err := ParseLastValue(value); err == nil && malformed == nil && devices[complete].id == id {
			all = append(all, newResource(p, newKnownValue(&v)))
			devices[complete].end = len(all)
		}
		left--
		return left > 0
	})
	if left > 0 {
		complete = len(devices)
	}
	return all, complete, err
}
