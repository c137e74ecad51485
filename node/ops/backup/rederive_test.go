package backup

import (
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/service/fleet"
	"dormouse/persistence/archive"
	"dormouse/persistence/store"
)

func TestSalvageKeepsIntactRecordsVisible(t *testing.T) {
	p := newPair(t)
	mark := history.Mark{Last: 1000}
	mark.Shapes[0] = history.Known{Number: 2, Print: 77}
	row := series.Row{Shape: 2, Values: []series.Number{series.Int(21)}}
	op := operations.Operation{ID: 9, Endpoint: device, Status: operations.Pending, Text: "read /3/0/0"}
	p.put(0, wire.ClassRegistration, deviceKey, (&endpoint.Registration{Name: "meter", Tenant: "acme"}).Append(nil))
	p.put(0, wire.ClassContact, deviceKey, (&endpoint.Contact{Data: mark.Append(nil), Timer: 5000}).Append(nil))
	name := fleet.Name{Tenant: "acme", ExternalID: platform.ExternalID{Type: "imei", ID: "42", Object: device.Object()}, Stamp: 1}
	identity := name.Identity(p.store.Key())
	p.put(0, wire.ClassExternal, fleet.NameKey(name.Object, identity), name.Append(nil))
	p.put(0, wire.ClassMeasurement, series.Key{Device: device.Object(), Time: 1000}.Append(nil, 3), row.Append(nil))
	p.put(0, wire.ClassMeasurement, series.Key{Device: 6, Time: 1000}.Append(nil, 4), row.Append(nil))
	p.put(0, wire.ClassOperation, wire.OperationKey(op.ID), op.Append(nil))
	p.put(0, wire.ClassTimeline, []byte{0, byte(wire.ClassReport)}, []byte{1})

	s := &salvage{restore: newRestore(&archive.Backup{Manifest: &archive.Manifest{}}, RestoreOptions{Dir: t.TempDir(), Now: time.Now()}), ctx: t.Context()}
	s.store = p.store
	check(s.rederive(archive.Shard{}, []store.Loss{{}}))

	get := func(shard ids.Shard, class wire.Class, key []byte) ([]byte, bool) {
		value, found, err := p.store.Get(shard, class, key, nil)
		return value, must(found, err)
	}
	for _, c := range []struct {
		shard ids.Shard
		class wire.Class
		key   []byte
		want  bool
	}{
		{0, wire.ClassOwned, device.Object().Append(wire.OwnedPrefix("acme", wire.ClassObject)), true},
		{0, wire.ClassOwned, op.ID.Append(wire.OwnedPrefix("acme", wire.ClassOperation)), true},
		{0, wire.ClassByDevice, wire.DeviceOperationKey(device, op.ID), true},
		{0, wire.ClassActive, wire.DeviceOperationKey(device, op.ID), true},
		{0, wire.ClassTimeline, []byte{0, byte(wire.ClassReport)}, false},
		{0, wire.ClassTimer, wire.TimerKey(time.UnixMilli(5000), device), true},
		{p.store.Shards().OfIdentity(identity), wire.ClassName, fleet.NameClaimKey(identity), true},
		{ids.System, wire.ClassTenant, []byte("acme"), true},
	} {
		if _, found := get(c.shard, c.class, c.key); found != c.want {
			t.Errorf("class %c, key %q: found is %v", c.class, c.key, found)
		}
	}
	if numbers := must((&history.Keeper{State: p.store}).Tenants()); numbers["acme"] != 3 || numbers["?4"] != 4 {
		t.Errorf("the numbers of the tenants are %v", numbers)
	}
	place := history.Place{State: p.store, Tenant: 3, Device: device.Object()}
	if shape := must(place.ShapeOf(&row)); shape == nil || shape.Type != "salvaged" {
		t.Errorf("the measurement has the shape %v", shape)
	}
	var contact endpoint.Contact
	value, _ := get(0, wire.ClassContact, deviceKey)
	check(contact.Parse(value))
	if got := must(history.ParseMark(contact.Data)); got != (history.Mark{Last: 1000}) {
		t.Errorf("the mark is %+v", got)
	}
}
