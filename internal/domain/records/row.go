package records

import "dormouse/codec/wire"

// Row declares a class of records, or one kind of the records in a class that holds several.
type Row struct {
	Name  string // unique in the table
	Class wire.Class
	Kind  string // the prefix of the keys, if the class holds several kinds of records
	Key   Layout // of the key after Kind
	// InSystem says that the records are in the system group, and not in the shards of devices.
	InSystem bool

	On On

	Quota Part
	// IsTransient says that devices delete such records all the time, so that a deletion is no reason to count early.
	IsTransient bool
	// Sealed says that the records have encrypted parts, which the device's actor encrypts again when the seal key changes.
	Sealed bool
	Label  Label
	Bound  Bound
}

// Prefix returns the start of the keys that continue with the given bytes after the row's Kind.
func (r *Row) Prefix(rest []byte) []byte { return append([]byte(r.Kind), rest...) }

// HasKind reports whether a key of the row's class begins with the row's Kind.
func (r *Row) HasKind(key []byte) bool {
	return len(key) >= len(r.Kind) && string(key[:len(r.Kind)]) == r.Kind
}

// IsByDevice reports whether the keys continue with the ID of a device.
func (r *Row) IsByDevice() bool { return r.Key == DeviceOnly || r.Key == DeviceFirst }

// Layout says how a key begins, and thereby how generic code finds the records of a device or a tenant.
type Layout uint8

// These constants are the valid values of Layout. The ID of a device is also that of its managed object.
const (
	DeviceOnly     Layout = iota + 1 // the ID of a device or another managed object (8)
	DeviceFirst                      // such an ID (8), and more
	OperationFirst                   // the ID of an operation (8), and possibly more
	TenantFirst                      // a tenant's name, a zero byte, and more
	TenantNumber                     // a tenant's number in the shard (2), and possibly more
	Series                           // a tenant's number (2), a time bucket (2), a device (8), and more
	Other
)

// Part is a group of records whose sizes are counted together for a tenant's quota. A change causes its whole part to be
// counted again, so records that change often are kept apart from large ones.
type Part uint8

// These constants are the valid values of Part.
const (
	Measurements Part = iota + 1
	Chunks
	Shapes
	Reports
	Alarms
	Inventory
	DeviceState
	Operations
	BulkJobs
	Imports
	Files
	DecoderQueues
	Payloads
	DeadLetters
	Definitions

	// Uncounted is for indexes, for small records with a fixed limit, and for those that a tenant cannot delete.
	Uncounted
)

// Label describes records in the report of what a damaged store has lost.
type Label struct {
	Text            string
	ConcernsDevices bool // the report names the devices that may be affected
	ControlsAccess  bool // the loss could make revoked access valid again
}

// Bound declares what keeps records from accumulating while a fleet of a constant size grows older.
type Bound struct {
	Growth Growth
	Rule   string // names the limit or the mechanism, and any exception
}

// Growth says what the number of records depends on.
type Growth uint8

// These constants are the valid values of Growth.
const (
	PerObject Growth = iota + 1 // each device or managed object has a limited number of records
	ByLimit                     // a fixed limit rejects or replaces records
	ByAge                       // records are deleted when they reach an age
	AsIndex                     // each record refers to another record, and goes with it or is swept afterwards
	ByUser                      // only the requests of users add lasting records
)
