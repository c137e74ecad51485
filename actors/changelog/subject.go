package changelog

import (
	"encoding/binary"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/search"
)

// Subject identifies the managed object, the tenant and the time for which changes are logged. Its
// methods log a change only if the tenant has a reader for that kind of change. A nil Subject logs
// nothing.
type Subject struct {
	Log      *Writer
	Tenant   string // the tenant's name as it appears in stored records
	Device   ids.Object
	Endpoint string // the endpoint name; empty if the managed object is not an LwM2M device
	Time     time.Time
	// Arrival is when the device's data arrived, if it is stored only in a later event. Otherwise it is zero. The values,
	// measurements, events and alarms that stem from the data belong to the readers that selected the device then.
	Arrival time.Time

	// Named, if not nil, returns the endpoint name and the device's line, and takes the place of Endpoint. It lets a caller
	// avoid reading them unless a change is logged.
	Named func() (string, search.Predecessors)
	// Name returns the name of the managed object. It is called only for changes that include the name.
	Name func() string
	// Model determines which resources hold secrets. If it is nil, the built-in definitions are used.
	Model *model.Registry
	// Home identifies the store, the shard and the tenant that hold the object's relations. If
	// Home.State is nil, the object is logged without parents.
	Home Log

	name        string       // the cached result of sourceName
	parents     []ids.Object // the cached result of readParents
	parentsRead bool
}

// readParents returns the managed objects that have s's managed object as a child device or child asset,
// according to the committed records (docs/formats/relations.md). Read errors are ignored, because the change
// must be logged regardless. A device that is being moved between tenants has no parents in the other tenant.
func (s *Subject) readParents() []ids.Object {
	if s.Home.State == nil || s.Home.Tenant != s.Tenant {
		return nil
	}
	if !s.parentsRead {
		from := append(wire.ObjectKey(s.Device), byte(platform.DeviceParents))
		to := append(wire.ObjectKey(s.Device), byte(platform.AssetParents)+1)
		_ = s.Home.State.Scan(s.Home.Shard, wire.ClassRelation, from, to, false, func(key, _ []byte) bool {
			if len(key) == len(from)+8 {
				s.parents = append(s.parents, ids.Object(binary.BigEndian.Uint64(key[len(from):])))
			}
			return true
		})
		s.parentsRead = true
	}
	return s.parents
}

// maxSourceName is the maximum length, in bytes, of the managed object's name in a logged event or
// alarm. The limit matters because one message from a device can cause a thousand such changes.
const maxSourceName = 1024

func (s *Subject) sourceName() string {
	if s.name == "" {
		name := s.Name()
		s.name = name[:min(len(name), maxSourceName)]
	}
	return s.name
}

// HasReaders reports whether any tenant has a reader of the change log, such as a subscription, in this
// shard. If not, callers can skip preparing log entries.
func (w *Writer) HasReaders() bool { return w != nil && len(w.logs) > 0 }

// Wants reports whether the subject's tenant has a reader for at least one of the given kinds of
// changes.
func (s *Subject) Wants(kinds Kinds) bool { return s != nil && s.Log.Wants(s.Tenant, kinds) }

// In returns a copy of the Subject that logs to the given tenant instead. It returns nil if s is nil.
func (s *Subject) In(tenant string) *Subject {
	if s == nil {
		return nil
	}
	other := *s
	other.Tenant = tenant
	return &other
}

// Append adds an entry with an already encoded body to the change log. The caller must first check with
// [Subject.Wants] that the tenant has a reader for that kind of change.
func (s *Subject) Append(b *wire.Batch, kind Kinds, action Action, body []byte) {
	c := Change{Kind: kind, Action: action, Body: body}
	if kind&withParents != 0 {
		c.Parents = s.readParents()
	}
	s.appendChange(b, c)
}

// appendChange completes a change with what the subject knows, and adds it to the change log.
func (s *Subject) appendChange(b *wire.Batch, c Change) {
	c.Device = s.Device
	c.Endpoint = s.Endpoint
	c.Time = s.Time
	if c.Action == Created && c.Kind&(Values|Measurements|Events|Alarms) != 0 {
		c.ItemTime = s.datedArrival()
	}
	if s.Named != nil {
		c.Endpoint, c.Line = s.Named()
	}
	if s.Home.Tenant != s.Tenant { // the line names devices of the tenant that the device is leaving
		c.Line = nil
	}
	s.Log.Append(b, s.Tenant, &c)
}

// Deletion is the content of a change log entry that reports a deleted item (the action Deleted). If the item
// was an open alarm, the entry also contains the alarm itself; see [Subject.LogAlarm].
type Deletion struct {
	ID   string // the ID of the deleted item, as the API shows it
	Type string // empty for an operation
	Name string // the name of a managed object; empty for other items
}

// LogDeletion logs the deletion of an item of the given kind, if the tenant has a reader for that kind.
func (s *Subject) LogDeletion(b *wire.Batch, kind Kinds, d Deletion) {
	if s.Wants(kind) {
		s.Append(b, kind, Deleted, d.append(nil))
	}
}

// logDatedDeletion logs the deletion of a measurement, an event or a cleared alarm. See [Change.ItemTime] for the argument at.
func (s *Subject) logDatedDeletion(b *wire.Batch, kind Kinds, d Deletion, at time.Time) {
	c := Change{Kind: kind, Action: Deleted, Body: d.append(nil)}
	if kind&withParents != 0 {
		c.Parents = s.readParents()
	}
	if s.keepsFormerFacts() {
		c.ItemTime = at
	}
	s.appendChange(b, c)
}

// datedArrival returns s.Arrival, or the zero time if the log cannot tell what the device was then.
func (s *Subject) datedArrival() time.Time {
	if s == nil || s.Arrival.IsZero() || !s.keepsFormerFacts() {
		return time.Time{}
	}
	return s.Arrival
}

func (s *Subject) keepsFormerFacts() bool {
	return s.Wants(AllKinds) && s.Log.KeepsFormerFacts != nil && s.Log.KeepsFormerFacts()
}

func (d Deletion) append(dst []byte) []byte {
	return wire.AppendText(wire.AppendText(wire.AppendText(dst, d.ID), d.Type), d.Name)
}

func readDeletion(f *wire.Fields) Deletion { return Deletion{f.Text(), f.Text(), f.Text()} }

// ParseDeletion decodes the body of a change that LogDeletion logged.
func ParseDeletion(body []byte) (Deletion, error) {
	f := wire.NewFields(body)
	d := readDeletion(&f)
	return d, f.Err()
}
