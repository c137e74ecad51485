package alarmrules

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"slices"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/checkin"
	"dormouse/internal/domain/decoder"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/reading"
	"dormouse/internal/domain/search"
	"dormouse/node/service/groups"
)

// device provides a device's stored state to the alarm rule evaluation, by implementing alarmrule.Device. It
// reads and parses only the committed records that a rule asks for.
type device struct {
	env     *endpoint.Env
	shard   ids.Shard
	outages endpoint.Outages
	// groupsOf returns the groups that directly contain a device.
	groupsOf func(ids.Object) ([]ids.Object, error)

	id      ids.Endpoint
	tenant  string
	glimpse endpoint.Glimpse
	contact endpoint.Contact
	facts   checkin.Facts
	record  []byte // the raw registration record
	lazily
}

// lazily caches the data of a device that is read only when it is first needed.
type lazily struct {
	whole  *endpoint.Registration
	groups []ids.Object
	values []alarmrule.Value
	fields *decoder.State
	alarms []*series.Alarm
	err    error // the error of the first read that failed
}

func (d *device) fail(err error) { d.err = cmp.Or(d.err, err) }

func (d *device) registration() *endpoint.Registration {
	if d.whole == nil {
		r, err := endpoint.ParseRegistration(d.record)
		d.whole = r
		if err != nil {
			d.whole = new(endpoint.Registration)
			d.err = err
		}
	}
	return d.whole
}

// isExempt reports whether no rule applies to the device, because it has been replaced, or because the tenant has given
// up its endpoint name and it is not registered.
func (d *device) isExempt() bool {
	return !d.contact.Registered && d.registration().Released || d.contact.Suspended && d.registration().Replacement().IsReplaced()
}

func (d *device) name() string {
	described := search.DescribeDevice(d.ManagedObject())
	return cmp.Or(described.Name, described.Endpoint)
}

func (d *device) ID() ids.Object         { return d.id.Object() }
func (d *device) Created() time.Time     { return d.glimpse.Created }
func (d *device) UnderMaintenance() bool { return d.glimpse.Interval < 0 }

func (d *device) ManagedObject() (name, fragments []byte) { return d.glimpse.Name, d.glimpse.Fragments }

func (d *device) Predecessors() search.Predecessors { return d.glimpse.Predecessors() }

func (d *device) Groups() []ids.Object {
	if d.groups == nil {
		groups, err := d.groupsOf(d.ID())
		d.fail(err)
		d.groups = append([]ids.Object{}, groups...)
	}
	return d.groups
}

func (d *device) Rhythm() checkin.Facts { return d.facts }

func (d *device) LastValues(uint16) []alarmrule.Value {
	if d.values == nil && d.contact.Values > 0 {
		prefix := wire.EndpointKey(d.id)
		units := d.registration().StatedUnits()
		d.values = make([]alarmrule.Value, 0, d.contact.Values)
		d.fail(d.env.State.Scan(d.shard, wire.ClassValue, prefix, wire.PrefixEnd(prefix), false, func(key, record []byte) bool {
			p, _, malformed := lwm2m.ParseStoredPath(key[len(prefix):])
			if v, err := endpoint.ParseLastValue(record); err == nil && malformed == nil {
				d.values = append(d.values, alarmrule.Value{
					Path: p, Value: v.Value, Unit: units.Of(p).Unit, Time: reading.TimeOf(v.At, v.Received),
					IsDisputed: v.IsDisputed(), HasStoppedClock: v.HasStoppedClock(),
				})
			}
			return true
		}))
	}
	return d.values
}

func (d *device) Objects() []link.Object {
	return alarmrule.WithLocation(d.registration().Objects.Objects, d.contact.Located)
}

func (d *device) LastFields() []decoder.LastValue {
	if d.fields == nil {
		record, _, err := d.env.State.Get(d.shard, wire.ClassFields, wire.EndpointKey(d.id), nil)
		d.fail(err)
		state, _ := decoder.ParseState(record) // ignore a damaged record, as the device's endpoint does
		d.fields = &state
	}
	return d.fields.Fields
}

func (d *device) HasOpenAlarm(kind string) bool {
	if d.alarms == nil {
		alarms, err := openAlarms(d.env, d.tenant, d.ID())
		d.alarms = alarms
		d.fail(err)
	}
	return slices.ContainsFunc(d.alarms, func(a *series.Alarm) bool { return a.Type == kind })
}

func openAlarms(env *endpoint.Env, tenant string, id ids.Object) ([]*series.Alarm, error) {
	shard := env.Shards.OfObject(id)
	number, found, err := history.TenantOf(env.State, shard, tenant)
	if err != nil || !found {
		return nil, err
	}
	return (&history.Place{State: env.State, Shard: shard, Tenant: number, Device: id}).Alarms()
}

// ruleState returns the device's stored alarm rule state (wire.ClassRuleState), or nil if the device
// has no such record.
func (d *device) ruleState() []byte {
	if !d.contact.Rules {
		return nil
	}
	record, _, err := d.env.State.Get(d.shard, wire.ClassRuleState, wire.EndpointKey(d.id), nil)
	d.fail(err)
	return record
}

// isObserved reports whether the device has an established observation that covers path p. An observation
// does not count if it has been silent for so long that the device may have lost it.
func (d *device) isObserved(p lwm2m.Path) bool {
	if !d.contact.Registered || d.facts.Suspended {
		return false
	}
	for i, quiet := range d.quietObservations() {
		o := &d.registration().Observations[i]
		if !o.Pending && !quiet && slices.ContainsFunc(o.Paths, func(q lwm2m.Path) bool { return q.Contains(p) }) {
			return true
		}
	}
	return false
}

// quietObservations reports, for each of the device's observations, whether it has been quiet for so
// long that the device may have lost it.
func (d *device) quietObservations() []bool {
	now := time.Now()
	return d.registration().QuietObservations(&d.contact, now, d.contact.Listens(now, d.env.Settings()))
}

// resourcesToObserve returns the resources that the server should observe on the device, according to the tenant's device
// types and the given alarm rules.
func (d *device) resourcesToObserve(rules *alarmrule.Set) []devicetype.Marked {
	return rules.Mark(d.registration().MarkedByTypes(d.env), d)
}

// scanChunk is the number of devices that a scan reads at a time.
const scanChunk = 1024

// scan iterates over the devices of a shard in order of ID. Each device has two stored records, one for its
// last contact and one for its registration. A scan reads both kinds sequentially and joins them by ID,
// because looking up a single record costs as much as scanning 24.
type scan struct {
	device
	next     []byte // the key at which the next chunk begins; nil at the end
	contacts []byte // the chunk's contact records, each as its key and the length-prefixed record
}

func (s *Service) newScan(shard ids.Shard, from ids.Endpoint) (*scan, error) {
	served, err := endpoint.ReadServed(s.env.State, shard)
	served.Note(time.Now()) // include a server outage that the new leader has not stored yet
	return &scan{device: device{env: s.env, shard: shard, outages: served.Outages}, next: wire.EndpointKey(from)}, err
}

// chunk calls visit for each of the next scanChunk devices. If visit returns false, the whole scan
// ends. The *device is reused, and is valid only during the call.
func (s *scan) chunk(visit func(*device) bool) error {
	from := s.next
	read := 0
	s.next = nil
	s.contacts = s.contacts[:0]
	err := s.env.State.Scan(s.shard, wire.ClassContact, from, nil, false, func(key, record []byte) bool {
		read++
		if read > scanChunk {
			s.next = slices.Clone(key)
		} else {
			s.contacts = append(binary.AppendUvarint(append(s.contacts, key...), uint64(len(record))), record...)
		}
		return s.next == nil
	})
	if err != nil || read == 0 {
		return err
	}
	s.groupsOf = s.groupsBetween(from, s.next)
	contacts := wire.NewFields(s.contacts)
	err = s.env.State.Scan(s.shard, wire.ClassRegistration, from, s.next, false, func(key, record []byte) bool {
		for contacts.Len() > 0 && bytes.Compare(contacts.Peek()[:8], key) <= 0 {
			id := contacts.Uint64()
			contact := contacts.Bytes()
			if id == binary.BigEndian.Uint64(key) && s.load(ids.Endpoint(id), contact, record) && (!visit(&s.device) || s.err != nil) {
				s.next = nil
				return false
			}
		}
		return true
	})
	return cmp.Or(err, s.err)
}

// groupsBetween returns a function that looks up the groups of the devices in a range of keys. Its first call reads the
// groups of all of them with one scan.
func (s *scan) groupsBetween(from, to []byte) func(ids.Object) ([]ids.Object, error) {
	var byMember map[ids.Object][]ids.Object
	return func(id ids.Object) (_ []ids.Object, err error) {
		if byMember == nil {
			byMember = make(map[ids.Object][]ids.Object, scanChunk)
			err = groups.EachMembership(s.env.State, s.shard, from, to, func(member, group ids.Object) {
				byMember[member] = append(byMember[member], group)
			})
		}
		return byMember[id], err
	}
}

// lookUp calls visit for each of the given devices that exists, until visit returns false or a read fails.
func (s *scan) lookUp(devices []ids.Endpoint, visit func(*device) bool) error {
	s.groupsOf = s.env.Groups
	for _, id := range devices {
		key := wire.EndpointKey(id)
		contact, hasContact, contactErr := s.env.State.Get(s.shard, wire.ClassContact, key, nil)
		record, hasRecord, recordErr := s.env.State.Get(s.shard, wire.ClassRegistration, key, nil)
		if contactErr != nil || recordErr != nil {
			return cmp.Or(contactErr, recordErr)
		}
		isLoaded := hasContact && hasRecord && s.load(id, contact, record)
		if !isLoaded {
			continue
		}
		more := visit(&s.device)
		if !more || s.err != nil {
			return s.err
		}
	}
	return nil
}

// load reuses d for the device with the given ID, based on that device's stored contact and registration
// records. It returns false if a record is damaged. Such a device can be skipped, because the server cannot
// serve it either.
func (d *device) load(id ids.Endpoint, contact, registration []byte) bool {
	d.id = id
	d.record = registration
	d.lazily = lazily{}
	if d.contact.Parse(contact) != nil || d.glimpse.Parse(registration) != nil {
		return false
	}
	if d.tenant != string(d.glimpse.Tenant) {
		d.tenant = string(d.glimpse.Tenant)
	}
	d.facts = d.contact.Rhythm(d.env.Settings(), d.outages)
	d.facts.Suspended = d.facts.Suspended || d.env.Suspended != nil && d.env.Suspended()[d.tenant]
	if d.glimpse.Interval > 0 {
		d.facts.Silence = time.Duration(d.registration().RequiredMinutes()) * time.Minute
	}
	return true
}

// eachInScope calls visit for each of the tenant's devices in the shard to which the alarm rule r applies.
// The argument from is the device ID at which to start. The iteration stops when visit returns false.
func (s *Service) eachInScope(ctx context.Context, in *shardScope, from ids.Endpoint, r *alarmrule.Rule, visit func(*device) bool) error {
	all, err := s.newScan(in.In, from)
	if err != nil {
		return err
	}
	visitIfInScope := func(d *device) bool { return d.tenant != s.tenant || d.isExempt() || !r.InScope(d) || visit(d) }
	if len(in.Candidates) > 0 {
		return all.lookUp(in.candidatesFrom(from), visitIfInScope)
	}
	for all.next != nil {
		scanErr := all.chunk(visitIfInScope)
		err = cmp.Or(scanErr, ctx.Err())
		if err != nil {
			return err
		}
	}
	return nil
}
