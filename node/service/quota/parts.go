package quota

import (
	"context"
	"encoding/binary"

	"dormouse/actors/history"
	"dormouse/codec/wire"
	"dormouse/node/api/access"
	"dormouse/node/service/binaries"
	"dormouse/node/service/campaigns"
)

// A part is a group of record classes (kinds of stored record) whose sizes are counted together for a
// tenant's quota in one shard. A change causes its whole part to be recounted, so classes that change often
// are kept apart from large classes.
type part struct {
	kind    string // the category under which users see the part's bytes
	classes []wire.Class
	count   func(r *reader, tenant string, classes []wire.Class)
	system  bool // the part exists only in the system group
}

var parts = [...]part{
	{kind: "measurements", classes: []wire.Class{wire.ClassMeasurement}, count: countHistory},
	{kind: "measurements", classes: []wire.Class{wire.ClassChunk}, count: countHistory},
	{kind: "measurements", classes: []wire.Class{wire.ClassShape}, count: countHistory},
	{kind: "eventsAndAlarms", classes: []wire.Class{wire.ClassReport}, count: countHistory},
	{kind: "eventsAndAlarms", classes: []wire.Class{wire.ClassAlarm}, count: countHistory},
	{kind: "inventory", count: countObjects, classes: []wire.Class{
		wire.ClassObject, wire.ClassRegistration, wire.ClassProvision, wire.ClassCredentials, wire.ClassRelation, wire.ClassExternal}},
	{kind: "deviceState", count: countObjects, classes: []wire.Class{
		wire.ClassContact, wire.ClassSecret, wire.ClassResumption, wire.ClassHandshakes, wire.ClassDiary, wire.ClassValue, wire.ClassDesired, wire.ClassRuleState, wire.ClassFields, wire.ClassEvent, wire.ClassBootstrap, wire.ClassFirmware, wire.ClassCampaigns, wire.ClassSideSessions, wire.ClassGateway}},
	{kind: "operations", classes: []wire.Class{wire.ClassOperation}, count: countOperations},
	{kind: "operations", classes: []wire.Class{wire.ClassBulk}, count: countBulk},
	{kind: "imports", classes: []wire.Class{wire.ClassJob, wire.ClassPiece}, count: countOperations},
	{kind: "files", classes: []wire.Class{wire.ClassBinary, wire.ClassFile, wire.ClassImage}, count: countFiles},
	{kind: "decoderQueues", classes: []wire.Class{wire.ClassDecoding}, count: countNamed},
	{kind: "decoderQueues", classes: []wire.Class{wire.ClassPayload}, count: countNamed},
	{kind: "deadLetters", classes: []wire.Class{wire.ClassDeadLetter}, count: countNamed},
	{kind: "definitions", classes: []wire.Class{wire.ClassDefinition, wire.ClassUser}, count: countSystem, system: true},
}

// A partSet is a bit set of the groups of records whose sizes are counted together. Bit i represents
// parts[i].
type partSet uint16

// partsOf maps each class of stored record to the entries of [parts] whose byte counts include records of
// that class.
var partsOf = func() (sets [256]partSet) {
	for i := range parts {
		for _, class := range parts[i].classes {
			sets[class] |= 1 << i
		}
	}
	return sets
}()

// partsOfWrite returns the groups of records (entries of [parts]) whose byte count the write w can change.
func partsOfWrite(w *wire.Write) partSet {
	if w.Class != wire.ClassOwned {
		return partsOf[w.Class]
	}
	// This index records which tenant owns a record. It changes when a device moves to another tenant.
	objects := partsOf[wire.ClassObject] | partsOf[wire.ClassContact]
	operations := partsOf[wire.ClassOperation] | partsOf[wire.ClassJob]
	of, _, ok := parseOwned(w.Key)
	switch {
	case !ok || w.Kind == wire.DeleteRange:
		return objects | operations
	case of == wire.ClassOperation:
		return operations
	}
	return objects
}

// isRoutine reports whether small records of the class are constantly deleted in normal device operation.
// Such deletions do not justify an early recount of a tenant's storage if that recount is expensive.
func isRoutine(class wire.Class) bool {
	return class == wire.ClassBootstrap || class == wire.ClassFirmware || class == wire.ClassCampaigns || class == wire.ClassSideSessions ||
		class == wire.ClassSecret || class == wire.ClassResumption
}

// parseOwned parses a key of the index wire.ClassOwned, which lists the records that each tenant owns. It
// returns the class and the ID of the listed record, which are at the end of the key. The result ok is false
// if the key is too short.
func parseOwned(key []byte) (of wire.Class, id uint64, ok bool) {
	if len(key) < 10 {
		return 0, 0, false
	}
	return wire.Class(key[len(key)-9]), binary.BigEndian.Uint64(key[len(key)-8:]), true
}

// countHistory adds the size of a tenant's records to r. It handles the kinds of record whose keys begin with
// the tenant's numeric ID, such as measurements and alarms.
func countHistory(r *reader, tenant string, classes []wire.Class) {
	number, found, err := history.TenantOf(r, r.shard, tenant)
	r.fail(err)
	if found {
		r.addPrefix(binary.BigEndian.AppendUint16(nil, uint16(number)), classes...)
	}
}

// countNamed adds the size of a tenant's records to r. It handles the kinds of record whose keys begin with
// the tenant's name.
func countNamed(r *reader, tenant string, classes []wire.Class) {
	r.addPrefix(append([]byte(tenant), 0), classes...)
}

func countSystem(r *reader, tenant string, classes []wire.Class) {
	countNamed(r, access.Named(tenant), classes)
}

// countBulk adds the size of a tenant's bulk operations and campaigns to r. It omits the records that remain
// of deleted bulk operations, because the server always keeps a limited number of those and the tenant cannot
// remove them.
func countBulk(r *reader, tenant string, classes []wire.Class) {
	jobs := wire.BulkPrefix(wire.BulkJob, tenant)
	r.scan(wire.ClassBulk, jobs, wire.PrefixEnd(jobs), false, func(key, value []byte) bool {
		return campaigns.IsDeleted(value) || r.add(key, value)
	})
	for _, kind := range []wire.BulkKind{wire.BulkTarget, wire.BulkOperation, wire.BulkParticipant, wire.BulkByState} {
		r.addPrefix(wire.BulkPrefix(kind, tenant), classes...)
	}
}

// countObjects adds the size of a tenant's records to r. It handles the kinds of record whose keys begin with
// the ID of a device or another inventory entry.
func countObjects(r *reader, tenant string, classes []wire.Class) {
	r.addOwned(tenant, []wire.Class{wire.ClassObject, wire.ClassCredentials}, classes)
}

// countOperations adds the size of a tenant's records to r. It handles the kinds of record whose keys begin
// with the ID of an operation.
func countOperations(r *reader, tenant string, classes []wire.Class) {
	r.addOwned(tenant, []wire.Class{wire.ClassOperation}, classes)
}

// countFiles adds the size of a tenant's files to r. It takes the sizes from the files' headers and
// does not read their contents.
func countFiles(r *reader, tenant string, _ []wire.Class) {
	bytes, err := binaries.Stored(context.Background(), r, 1, tenant)
	r.bytes += bytes
	r.fail(err)
}
