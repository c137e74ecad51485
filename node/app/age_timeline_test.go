package app_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/transport/dtls"
	"dormouse/persistence/store"
)

// servePeriod stands for a period in which the node is up. To save time, the node runs only for the duration of work, and
// then marks the device's shard as served until the end of the period.
func (n *agingNode) servePeriod(t *testing.T, begin, end time.Time, work func()) {
	n.runAt(t, begin, func() {
		n.pass(time.Second)
		work()
		n.pass(15 * time.Second)
		shard := n.Env.Shards.Of(n.devices[0].id())
		check(t, n.Amend(shard, func(s *store.Store, b *wire.Batch) error {
			served, err := endpoint.ReadServed(s, shard)
			served.Mark(end)
			b.Put(wire.ClassMeta, endpoint.ServedKey, served.Append(nil))
			return err
		}))
	})
}

// A meter wakes up every six hours, and its shard has a new leadership each time. TestATimelineSurvivesAFailover moves
// the leadership to another node.
func TestAgeWithFiveSilentDays(t *testing.T) {
	n := newAgingNode(t)
	day := func(number int) time.Time { return firstDay.Truncate(24*time.Hour).AddDate(0, 0, number) }
	const wrongKey, deadRadio, suspension, rebootLoop, outage, weekLater = 2, 3, 4, 5, 6, 14
	const pause = 6 * time.Hour
	var meter *agingDevice
	suspend := func(body string) { n.do(http.MethodPut, platform.DeviceAddress(meter.name, "suspension"), body) }
	wakeUp := func(number int, at time.Time) {
		switch {
		case at.Equal(day(1)):
			meter = n.addDevice("meter", true)
			meter.register()
		case at.Equal(day(suspension)):
			suspend(`{"suspended":true}`)
		case at.Equal(day(rebootLoop)):
			suspend(`{"suspended":false}`)
		case number > outage && at.Equal(day(number)):
			meter.register()
		}
		switch number {
		case wrongKey:
			for range 3 {
				n.FailHandshake(dtls.Failed{Kind: dtls.WrongKey, Endpoint: meter.name, Path: meter.path})
			}
		case deadRadio, suspension:
		case rebootLoop:
			for range 30 {
				meter.register()
				n.pass(10 * time.Second)
			}
		default:
			meter.send(heat(0, 20, time.Time{}))
		}
	}
	synctest.Test(t, func(t *testing.T) {
		for number := 1; number < weekLater; number++ {
			for at := day(number); number != outage && at.Before(day(number+1)); at = at.Add(pause) {
				n.servePeriod(t, at, at.Add(pause), func() { wakeUp(number, at) })
			}
		}
		n.runAt(t, day(weekLater), func() {
			n.pass(time.Second)
			for number, want := range map[int]struct{ kind, text string }{
				wrongKey:   {platform.TimelineRejection, "rejected the device 12 times. The device uses a different key"},
				deadRadio:  {platform.TimelineSilence, "Check the device's power, radio and network"},
				suspension: {platform.TimelineSuspension, "The device was suspended"},
				rebootLoop: {platform.TimelineRegister, "registered 120 times. So many Registers in this time suggest a reboot loop"},
				outage:     {platform.TimelineOutage, "could not serve the device"},
			} {
				entries := n.timeline(meter.name, day(number), day(number+1).Add(-time.Minute)).Entries
				isNamed := slices.ContainsFunc(entries, func(e platform.TimelineEntry) bool { return e.Kind == want.kind && strings.Contains(e.Text, want.text) })
				if !isNamed {
					t.Errorf("day %d lacks %+v: %+v", number, want, entries)
				}
			}
			whole := n.timeline(meter.name, day(1), day(weekLater))
			counts := countEntries(whole)
			if counts[platform.TimelineSilence] != 1 || counts[platform.TimelineOutage] != 1 || counts[platform.TimelineHeard] != 9*4 {
				t.Errorf("the timeline has %v: %+v", counts, whole.Entries)
			}
			if len(whole.Gaps) != 1 || whole.Gaps[0].Reason != platform.GapTooMany { // the loop has displaced lifecycle events
				t.Errorf("the gaps are %+v", whole.Gaps)
			}
			check(t, n.EachRecord(wire.ClassDiary, func(key, value []byte) {
				if size := len(key) + len(value); size > 1000 {
					t.Errorf("the diary has %d bytes", size)
				}
			}))
		})
	})
}
