package endpoint

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/suite"
)

// cloneMeter stores further devices like the meter, each with count(n) more last values.
func cloneMeter(m *meter, devices int, count func(n int) int) (all []ids.Endpoint) {
	var b wire.Batch
	for n := range devices {
		id, at, r := m.env.Key.Endpoint(fmt.Sprint("clone-", n)), m.e.at, *m.e.reg()
		at.Values, r.Tenant = uint32(count(n)), fmt.Sprint("t", n%3)
		b.Put(wire.ClassContact, wire.EndpointKey(id), at.Append(nil))
		b.Put(wire.ClassRegistration, wire.EndpointKey(id), r.Append(nil))
		for i := range count(n) {
			b.Put(wire.ClassValue, wire.ValueKey(id, lwm2m.NewPath(3303, 0, uint16(5700+i))), (&LastValue{Value: lwm2m.String(fmt.Sprint(n % 2))}).Append(nil))
		}
		all = append(all, id)
	}
	_ = b.Each(m.store.apply)
	return all
}

func TestScannedTemplatesAreThoseOfTheEndpoints(t *testing.T) {
	suite.Integration(t)
	m := newMeter(t, measured)
	counts := []int{0, 1, 2, 2, 0, 30, maxListed, maxListed + 1}
	all := cloneMeter(m, 200, func(n int) int {
		if n%70 == 0 {
			return maxScannedValues
		}
		return counts[n%len(counts)]
	})
	shard, scanned := m.e.shard, map[ids.Endpoint]*template{}
	for next, steps := []byte{}, 0; next != nil; steps++ {
		m.store.work = 0
		next = shard.ScanTemplates(next, nil, func(id ids.Endpoint, template uint64) { scanned[id] = shard.templates.find(template) })
		if m.store.work > maxScannedValues+4*MaxScannedDevices || steps > len(all) {
			t.Fatalf("step %d costs %d", steps, m.store.work)
		}
	}
	for n, id := range all {
		e, _ := LoadFrom(shard, id)
		e.reg()
		e.readValues()
		if want := shard.templates.find(e.Template()); n%70 != 0 && (want == nil || !reflect.DeepEqual(scanned[id], want)) || n%70 == 0 && scanned[id] != nil {
			t.Errorf("device %d: %+v, want %+v", n, scanned[id], want)
		}
	}
}

func TestNewLeaderReadsLittleForFirstSends(t *testing.T) {
	m := newMeter(t, measured)
	m.receive(m.post("dp", lwm2m.FormatSenMLJSON, []byte(`[{"n":"/3303/0/5700","v":1}]`)))
	all := cloneMeter(m, 2000, func(int) int { return 1 })
	started := m.now.Add(time.Millisecond)
	m.env.ProtocolsChanged = func(time.Time) time.Time { return started }
	m.restart()
	shard := m.e.shard
	useCache(newPool(t), shard)
	m.answers()
	m.store.reads = 0
	for _, n := range rand.New(rand.NewPCG(1, 2)).Perm(len(all)) {
		m.e, _ = LoadFrom(shard, all[n])
		if m.receive(m.post("dp", lwm2m.FormatSenMLJSON, []byte(`[{"n":"/3303/0/5700","v":2}]`))); m.answers() != "2.04 " {
			t.Fatal("a Send is not confirmed")
		}
	}
	if m.store.reads > len(all)/8 {
		t.Errorf("%d reads for %d devices", m.store.reads, len(all))
	}
}

func TestOnlyDevicesOfOneKindShareAKey(t *testing.T) {
	describe := func(change func(*Registration)) (key, kind string) {
		r := registrations(t)[1].reg
		change(&r)
		k, ok := appendKindKey(nil, r.Append(nil))
		if !ok {
			t.Fatal("a valid registration has no key")
		}
		return string(k), fmt.Sprint(appendCommon(nil, &r), r.observed())
	}
	firstKey, firstKind := describe(func(*Registration) {})
	for name, c := range map[string]struct {
		change func(*Registration)
		same   bool
	}{
		"name":             {func(r *Registration) { r.Name, r.Created = "other", at.Add(time.Hour) }, true},
		"Register":         {func(r *Registration) { r.Count, r.Since, r.Looked, r.Events = 9, at, at, 1 }, true},
		"serial number":    {func(r *Registration) { r.Settings.Fragments = `{"c8y_Hardware":{"serialNumber":"7"}}` }, true},
		"observations":     {func(r *Registration) { r.Observations = r.Observations[:1] }, true},
		"tenant":           {func(r *Registration) { r.Tenant = "t2" }, false},
		"version":          {func(r *Registration) { r.Version = lwm2m.V1_2 }, false},
		"objects":          {func(r *Registration) { r.Objects.Objects = r.Objects.Objects[:1] }, false},
		"awake time":       {func(r *Registration) { r.AwakeTime++ }, false},
		"no awake time":    {func(r *Registration) { r.HasAwake = false }, false},
		"maintenance":      {func(r *Registration) { r.Settings.Interval = -1 }, false},
		"mapping setting":  {func(r *Registration) { r.Settings.Fragments = `{"` + deviceTimeSetting + `":true}` }, false},
		"position":         {func(r *Registration) { r.Settings.Fragments = `{"c8y_Position":{"lat":1}}` }, false},
		"nothing observed": {func(r *Registration) { r.Observations, r.Attributes = nil, nil }, false},
	} {
		if key, kind := describe(c.change); key == firstKey != c.same || kind == firstKind != c.same {
			t.Errorf("%s: equal keys: %v, equal kinds: %v, want %v", name, key == firstKey, kind == firstKind, c.same)
		}
	}
}
