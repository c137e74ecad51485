package app_test

import (
	"math/rand/v2"
	"net/http"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/cbor"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/seedtest"
	"dormouse/node/api"
	"dormouse/node/service/alarmrules"
	"dormouse/node/service/devicetypes"
)

var firstDay = time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC)

// configure records temperatures and the payloads of water meters, and adds an alarm rule and a post-operation.
func (n *agingNode) configure() {
	n.post(devicetypes.RecordPath("10266"), "")
	n.post(devicetypes.RecordPath("3303"), "")
	n.do(http.MethodPut, api.ProtocolsPath+"/3303/resources/5700", `{"measurement":{"type":"heat{instance}","series":"heat.T","unit":"C"}}`)
	n.post(alarmrules.Path, `{"name":"warm","path":"/3303/0/5700","observe":false,"levels":[{"severity":"CRITICAL","above":1000}]}`)
	n.do(http.MethodPut, platform.PostOperationsPath, `{"text":"execute /3/0/12"}`)
	n.pass(10 * time.Second)
}

func heat(instance int, value float64, at time.Time) lwm2m.Node {
	n := lwm2m.Node{Path: lwm2m.NewPath(3303, uint16(instance), 5700), Value: lwm2m.Float(value)}
	if !at.IsZero() {
		n.At = lwm2m.Stamp(at.Truncate(time.Second).UnixNano())
	}
	return n
}

// liveOneDay lets each of the four devices register and report.
func (n *agingNode) liveOneDay(random *rand.Rand) {
	for _, d := range n.devices {
		d.register()
	}
	fridge, station, logger, meter := n.devices[0], n.devices[1], n.devices[2], n.devices[3]
	value := func() float64 { return float64(random.IntN(4000)) / 100 }
	fridge.send(heat(0, 2000+value(), time.Time{})) // raises the alarm
	fridge.send(heat(0, value(), time.Time{}))      // and clears it

	var values []lwm2m.Node
	for sensor := range 8 {
		values = append(values, heat(sensor, value(), time.Time{}))
	}
	station.send(values...)

	values = nil
	for i := range 48 {
		values = append(values, heat(0, value(), time.Now().Add(time.Duration(i-48)*29*time.Minute)))
	}
	logger.send(values...)
	logger.send(heat(0, value(), time.Time{}))

	first := time.Now().Add(-20 * time.Hour).Unix()
	payload := cbor.AppendInt([]byte{2, 0x83, 0x19, 0x28, 0x1a, 1, 0x83}, first) // object 10266, instance 1
	payload = cbor.AppendArray(cbor.AppendInt(payload, 3600), 6)
	for i := range int64(6) {
		litres := random.Int64N(300)
		payload, meter.readings = cbor.AppendInt(payload, litres), append(meter.readings, modelReading{first + 3600*i, float64(litres)})
	}
	meter.send(lwm2m.Node{Path: lwm2m.NewPath(10266, 1, 6029), Value: lwm2m.Opaque(payload)})
}

// compareWithModel checks that the API returns exactly the readings of the last 400 days.
func (n *agingNode) compareWithModel() {
	cutoff := time.Now().AddDate(0, 0, -400).Unix()
	for _, d := range n.devices {
		want := slices.DeleteFunc(slices.Clone(d.readings), func(r modelReading) bool { return r.second <= cutoff })
		if got := d.stored(); !slices.Equal(got, want) {
			n.t.Fatalf("at %v, the %d readings of %s differ from the %d of the model:\n%v\n%v", time.Now(), len(got), d.name, len(want), got[:min(9, len(got))], want[:min(9, len(want))])
		}
	}
}

// peakDays is the length of the two periods whose peak sizes are compared. Each must contain a whole cycle of every
// class. The index of operations has the longest cycle: it grows only after every 256 operations of a shard, which
// takes 128 days if the meter, with two operations per day, has a shard to itself.
const peakDays = 130

// notePeaks raises the entry of each class of records to its current size in bytes.
func (n *agingNode) notePeaks(peaks map[wire.Class]int) {
	for _, class := range wire.StateClasses {
		size := 0
		check(n.t, n.EachRecord(class, func(key, value []byte) { size += len(key) + len(value) }))
		peaks[class] = max(peaks[class], size)
	}
}

// The node runs for a short time on each day. The operator confirms each jump of the clock.
func TestAgeOf800Days(t *testing.T) {
	n, random := newAgingNode(t), seedtest.Rand(t)
	early, late := map[wire.Class]int{}, map[wire.Class]int{}
	var packed, expired float64
	synctest.Test(t, func(t *testing.T) {
		for day := range 800 {
			n.runAt(t, firstDay.AddDate(0, 0, day), func() {
				if day == 0 {
					n.configure()
					for _, name := range []string{"fridge", "station", "logger", "meter"} {
						n.addDevice(name, name == "station")
					}
				}
				n.pass(time.Second)
				n.confirmClock()
				n.liveOneDay(random)
				if n.pass(5 * time.Second); day%50 == 0 {
					n.pass(61 * time.Minute) // some work begins only after an hour of running
				}
				if day%100 == 99 || day == 1 {
					n.pass(time.Minute)
					n.compareWithModel()
				}
				if day >= 800-peakDays {
					n.notePeaks(late)
				} else if day >= 450 && day < 450+peakDays {
					n.notePeaks(early)
				}
				metrics := must[map[string]float64](t)(n.api.Metrics())
				packed, expired = packed+metrics["dormouse_packed_measurements_total"], expired+metrics["dormouse_expired_buckets_total"]
				for name, lag := range metrics {
					if strings.HasPrefix(name, "dormouse_maintenance_lag_seconds") && lag > 5 {
						t.Fatalf("day %d: %s is %v\n%s", day, name, lag, &n.log)
					}
				}
			})
		}
	})
	if packed < 780*11 || expired < 30 {
		t.Errorf("only %v measurements were packed, and %v buckets have expired", packed, expired)
	}
	for _, class := range []wire.Class{wire.ClassChunk, wire.ClassReport, wire.ClassOperation, wire.ClassPayload, wire.ClassEvent, wire.ClassCID} {
		if late[class] == 0 {
			t.Errorf("the fleet has made no record of class %c", class)
		}
	}
	for _, class := range wire.StateClasses {
		if late[class] > 0 {
			t.Logf("class %c: at most %d bytes in the earlier period, and %d in the later one", class, early[class], late[class])
		}
		if late[class] > early[class]*105/100+64 {
			t.Errorf("the records of class %c keep growing", class)
		}
	}
}

// Each run has its own simulated clock, so the time can also go back.
func TestAgeWithAWrongClock(t *testing.T) {
	n, now, last := newAgingNode(t), firstDay, 0.0
	run := func(wrongYears int, finding string, work func()) {
		runtime.GC() // two collections empty the pools, whose objects belong to the previous clock
		runtime.GC()
		synctest.Test(t, func(t *testing.T) {
			n.runAt(t, now.AddDate(wrongYears, 0, 0), func() {
				work()
				for range 5 {
					last++
					for _, d := range n.devices {
						d.send(heat(0, last, now))
					}
					n.pass(time.Minute)
					now = time.Now().AddDate(-wrongYears, 0, 0)
				}
				report := string(n.do(http.MethodGet, "/cluster/doctor", ""))
				for _, code := range []string{"clock_ahead", "clock_behind"} {
					if strings.Contains(report, code) != (code == finding) || strings.Contains(n.log.String(), "dormouse clock confirm") != (finding != "") {
						t.Errorf("with a clock that is wrong by %d years: %s\n%s", wrongYears, report, &n.log)
					}
				}
			})
		})
	}
	run(0, "", func() {
		n.configure()
		for _, d := range []*agingDevice{n.addDevice("plain", false), n.addDevice("secure", true)} {
			d.register()
			d.send(heat(0, -2, now.AddDate(0, 0, -300)), heat(0, -1, now.AddDate(0, 0, -100)))
		}
	})
	run(2, "clock_ahead", func() {
		n.devices[0].register()
		n.devices[0].send(heat(0, -3, time.Time{}))
	})
	run(-2, "clock_behind", func() { n.devices[0].send(heat(0, 2000, now)) }) // the next reading clears the alarm
	run(0, "", func() { n.pass(time.Second) })
	run(0, "", func() {
		for _, d := range n.devices {
			got := d.stored()
			isNear := func(a, b modelReading) bool {
				return a.value == b.value && a.second < now.Unix() && (a.value == -3 || max(a.second-b.second, b.second-a.second) < 30)
			}
			if !slices.EqualFunc(got, d.readings, isNear) {
				n.t.Errorf("%s has the readings\n%v, want\n%v", d.name, got, d.readings)
			}
		}
		if alarms := n.do(http.MethodGet, platform.AlarmsPath+"?status=CLEARED", ""); !strings.Contains(string(alarms), "Rule_warm") {
			n.t.Errorf("the alarm from the time of the slow clock is missing: %s", alarms)
		}
		if op := must[platform.Operation](n.t)(n.api.Submit(n.devices[0].id().Object(), "execute /3/0/12", "")); op.Created.Sub(now).Abs() > time.Minute {
			n.t.Errorf("a new operation is dated %v", op.Created)
		}
		check(n.t, n.EachRecord(wire.ClassContact, func(_, record []byte) {
			var c endpoint.Contact
			if err := c.Parse(record); err != nil || c.LastUpdate.After(now) || time.UnixMilli(c.Timer).Sub(now).Abs() > 26*time.Hour {
				n.t.Errorf("a device was updated at %v, and its silence is next checked at %v (%v)", c.LastUpdate, time.UnixMilli(c.Timer), err)
			}
		}))
		check(n.t, n.EachRecord(wire.ClassValue, func(_, record []byte) {
			if v, err := endpoint.ParseLastValue(record); err != nil || v.Value.Float64() != last {
				n.t.Errorf("the last known value is %v, want %v (%v)", v.Value, last, err)
			}
		}))
	})
}
