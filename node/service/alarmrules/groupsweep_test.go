package alarmrules

import (
	"context"
	"fmt"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/search"
	"dormouse/internal/testkit/storetest"
	"dormouse/node/core/nodetest"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
	"dormouse/node/core/system/systemtest"
	"dormouse/node/service/groups"
	"dormouse/node/service/selections/selectionstest"
)

// sweptShard is the only shard of a node. It has warm devices, ten in each of the groups 1, 2 and so on.
type sweptShard struct {
	storetest.Store
	t       *testing.T
	service *Service
	devices []ids.Endpoint
	visited int // registrations that scans have read
	scans   int // of relations
}

const sweptDevices = 200

func (w *sweptShard) Scan(s ids.Shard, c wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	if c == wire.ClassRelation {
		w.scans++
	}
	return w.Store.Scan(s, c, from, to, reverse, func(key, value []byte) bool {
		if c == wire.ClassRegistration {
			w.visited++
		}
		return f(key, value)
	})
}

func (w *sweptShard) check(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func membership(device ids.Endpoint, group ids.Object) []byte {
	return groups.Link{Object: device.Object(), Relation: platform.AssetParents, Other: group}.Key()
}

func newSweptShard(t *testing.T) *sweptShard {
	w := &sweptShard{t: t}
	node := nodetest.New(w, func(shard ids.Shard, b *wire.Batch) error {
		w.Apply(shard, b)
		return nil
	})
	node.Env.Shards = 1
	node.Env.ProtocolsChanged = func(time.Time) time.Time { return time.Time{} }
	door := owner.NewDoor(owner.Options{Env: node.Env, Logger: slog.New(slog.DiscardHandler)})
	group := system.New(system.Options{Store: systemtest.New(), Door: door})
	w.service = New(Options{
		Group: group, Tenants: func() ([]string, error) { return []string{""}, nil },
		Selections: selectionstest.WithGroups(groups.Tree{2: {Name: "G"}, 3: {Name: "Below", Parents: []ids.Object{2}}}),
	})
	door.Open(node, group, w.service)
	now := time.Now()
	for i := range sweptDevices {
		r := endpoint.Registration{Name: fmt.Sprint("meter-", i), Created: now, Registered: true, Since: now, Lifetime: 86400, Binding: "U"}
		r.Objects.Objects = []link.Object{{Path: lwm2m.NewPath(3303, 0)}}
		contact := endpoint.Contact{LastContact: now, LastUpdate: now, Registered: true, Lifetime: 86400, Values: 1}
		value := endpoint.LastValue{Value: lwm2m.Float(20), Received: now}
		id := node.Env.Key.Endpoint(r.Name)
		w.Put(0, wire.ClassRegistration, wire.EndpointKey(id), r.Append(nil))
		w.Put(0, wire.ClassContact, wire.EndpointKey(id), contact.Append(nil))
		w.Put(0, wire.ClassValue, wire.ValueKey(id, lwm2m.NewPath(3303, 0, 5700)), value.Append(nil))
		w.Put(0, wire.ClassRelation, membership(id, ids.Object(i/10+1)), nil)
		w.devices = append(w.devices, id)
	}
	return w
}

// define stores a rule that the warm devices violate. Its filter may name the group G.
func (w *sweptShard) define(name, filter string, g ...ids.Object) {
	const format = `{"name":%q,"filter":%q,"path":"/3303/0/5700","levels":[{"severity":"MAJOR","above":8}]}`
	members, err := platform.ParseFragments(fmt.Appendf(nil, format, name, filter))
	w.check(err)
	rule, err := alarmrule.Parse(members)
	w.check(err)
	b, err := w.service.readRuleSnapshot()
	w.check(err)
	record := ruleRecord{Rule: rule, Groups: search.Groups{"G": g}}
	_, err = ruleKind.Put(w.t.Context(), w.service.Group, system.NodeIn(""), name, record, b.rules[name].Revision)
	w.check(err)
}

// sweep runs the background job once, as on a node with a large fleet, and returns the counts of the rules.
func (w *sweptShard) sweep(ctx context.Context) string {
	w.visited = 0
	w.scans = 0
	at, _ := w.service.door.Led(0)
	_, err := w.service.sweep(ctx, at)
	w.check(err)
	last := w.service.shards[0].last()
	last.isSmall = false
	last.nextWhole = time.Now().Add(longestWholePause)
	counts := map[string][2]int{}
	for name, t := range last.tallies[""] {
		counts[name] = [2]int{t.Devices, t.Open}
	}
	return fmt.Sprint(counts)
}

func TestChangeOfARuleForGroupsVisitsOnlyTheirMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSweptShard(t)
		for _, step := range []struct {
			name            string
			do              func()
			counts          string // the devices and the open alarms of each rule
			alarms, visited int
		}{
			{"the first rule", func() { w.define("a", "group:G", 1) }, "map[a:[10 10]]", 10, sweptDevices},
			{"a second rule", func() { w.define("b", "group:G", 2, 3) }, "map[a:[10 10] b:[20 20]]", 30, 0},
			{"another group", func() { w.define("b", "group:G", 4) }, "map[a:[10 10] b:[10 10]]", 20, 0},
			{"a removal after a device has left the group", func() {
				w.Delete(0, wire.ClassRelation, membership(w.devices[30], 4))
				w.check(w.service.Remove(t.Context(), system.NodeIn(""), "b"))
			}, "map[a:[10 10]]", 10, 0},
			{"all but a group", func() { w.define("a", "-group:G", 1) }, "map[a:[190 190]]", 190, sweptDevices},
			{"back to a group", func() { w.define("a", "group:G", 1) }, "map[a:[10 10]]", 10, sweptDevices},
			{"the removal of the last rule", func() { w.check(w.service.Remove(t.Context(), system.NodeIn(""), "a")) }, "map[]", 0, 0},
		} {
			step.do()
			counts := w.sweep(t.Context())
			if counts != step.counts || w.Count(wire.ClassAlarm) != step.alarms || w.visited != step.visited {
				t.Errorf("%s: the counts are %s, and there are %d alarms after a scan of %d devices; want %s, %d and %d",
					step.name, counts, w.Count(wire.ClassAlarm), w.visited, step.counts, step.alarms, step.visited)
			}
		}
	})
}

func TestSweepReadsTheGroupsOfAChunkTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSweptShard(t)
		w.define("a", "group:G", 999)
		w.sweep(t.Context())
		if w.visited != sweptDevices || w.scans != 1 {
			t.Errorf("a sweep of %d devices scanned the relations %d times", w.visited, w.scans)
		}
	})
}
