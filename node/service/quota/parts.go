package quota

import (
	"context"
	"encoding/binary"

	"dormouse/actors/history"
	"dormouse/codec/wire"
	"dormouse/internal/domain/records"
	"dormouse/node/api/access"
	"dormouse/node/service/binaries"
	"dormouse/node/service/campaigns"
)

// parts has the category under which users see the bytes of each records.Part. Its first element is not used.
var parts = [records.Uncounted]string{
	records.Measurements: "measurements", records.Chunks: "measurements", records.Shapes: "measurements",
	records.Reports: "eventsAndAlarms", records.Alarms: "eventsAndAlarms",
	records.Inventory: "inventory", records.DeviceState: "deviceState",
	records.Operations: "operations", records.BulkJobs: "operations", records.Imports: "imports", records.Files: "files",
	records.DecoderQueues: "decoderQueues", records.Payloads: "decoderQueues",
	records.DeadLetters: "deadLetters", records.Definitions: "definitions",
}

// A partSet is a bit set of parts, in which bit i represents records.Part(i).
type partSet uint32

// countedRows has the rows that count towards the quota, by class.
type countedRows [256][]*records.Row

func newCountedRows(table records.Table) (c countedRows) {
	for row := range table.Where(func(r *records.Row) bool { return r.Quota != records.Uncounted }) {
		c[row.Class] = append(c[row.Class], row)
	}
	return c
}

// partsOfWrite returns the parts whose byte count a write can change, and those of them from which it deletes a record
// that is not transient.
func (c *countedRows) partsOfWrite(w *wire.Write) (written, deleted partSet) {
	if w.Class == wire.ClassOwned {
		written = partsOfOwned(w)
		deleted = written
	}
	for _, row := range c[w.Class] {
		if w.Kind == wire.DeleteRange || row.HasKind(w.Key) {
			written |= 1 << row.Quota
			if !row.IsTransient {
				deleted |= 1 << row.Quota
			}
		}
	}
	if w.Kind == wire.Put {
		return written, 0
	}
	return written, deleted
}

// partsOfOwned returns the parts that a write to the index wire.ClassOwned can change. That index says which tenant owns a
// record, and changes when a device moves to another tenant.
func partsOfOwned(w *wire.Write) partSet {
	const objects, operations = 1<<records.Inventory | 1<<records.DeviceState, 1<<records.Operations | 1<<records.Imports
	of, _, ok := parseOwned(w.Key)
	switch {
	case !ok || w.Kind == wire.DeleteRange:
		return objects | operations
	case of == wire.ClassOperation:
		return operations
	}
	return objects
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

// count adds the sizes of a tenant's records in a part to r. The layout of each row's keys says how to find them.
func count(r *reader, table records.Table, part records.Part, tenant string) {
	if part == records.Files {
		countFiles(r, tenant)
		return
	}
	var ofObjects, ofOperations []*records.Row
	for row := range table.Where(func(r *records.Row) bool { return r.Quota == part }) {
		switch row.Key {
		case records.DeviceOnly, records.DeviceFirst:
			ofObjects = append(ofObjects, row)
		case records.OperationFirst:
			ofOperations = append(ofOperations, row)
		case records.Series, records.TenantNumber:
			countByNumber(r, row, tenant)
		case records.TenantFirst:
			countByName(r, row, tenant)
		}
	}
	r.addOwned(tenant, []wire.Class{wire.ClassObject, wire.ClassCredentials}, ofObjects)
	r.addOwned(tenant, []wire.Class{wire.ClassOperation}, ofOperations)
}

func countByNumber(r *reader, row *records.Row, tenant string) {
	number, found, err := history.TenantOf(r, r.shard, tenant)
	r.fail(err)
	if found {
		r.scanPrefix(row.Class, row.Prefix(binary.BigEndian.AppendUint16(nil, uint16(number))), r.add)
	}
}

// countByName omits what remains of deleted bulk operations, because the server always keeps a limited number of those and
// the tenant cannot remove them.
func countByName(r *reader, row *records.Row, tenant string) {
	if row.InSystem {
		tenant = access.Named(tenant)
	}
	isJob := row.Class == wire.ClassBulk && row.Kind == string(wire.BulkJob)
	r.scanPrefix(row.Class, row.Prefix(append([]byte(tenant), 0)), func(key, value []byte) bool {
		return isJob && campaigns.IsDeleted(value) || r.add(key, value)
	})
}

// countFiles adds the size of a tenant's files to r. It takes the sizes from the files' headers and
// does not read their contents.
func countFiles(r *reader, tenant string) {
	bytes, err := binaries.Stored(context.Background(), r, 1, tenant)
	r.bytes += bytes
	r.fail(err)
}
