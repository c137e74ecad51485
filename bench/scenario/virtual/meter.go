package virtual

import (
	"dormouse/bench/device/objects"
	"dormouse/codec/lwm2m"
)

var meterLinks = []byte(`</1/0>,</3/0>,</5/0>,</10262/0>,</10266/1>`)

// sensor is the resource that the group's devices notify.
func (g *group) sensor() lwm2m.Path {
	if g.Meter {
		return objects.MeterDelivery
	}
	return Sensor
}

// meterPayload has the readings of the day before the run, from a meter's first upload on.
func (f *Fleet) meterPayload(d *device) lwm2m.Node {
	node := lwm2m.Node{Path: objects.MeterDelivery.Child(0), Value: objects.MeterNoNews}
	if d.manage().notified {
		house := objects.Household{Seed: uint64(d.index - d.group.devices[0].index)}
		today := objects.MeterMidnight(f.epoch.Unix())
		node.Value = house.Payload(today-objects.MeterDay, today)
	}
	return node
}

// MeterReadings returns what meter n of a group uploads, by Unix times.
func (f *Fleet) MeterReadings(n int) map[int64]float64 {
	readings := map[int64]float64{}
	today := objects.MeterMidnight(f.epoch.Unix())
	for end := today; end > today-objects.MeterDay; end -= objects.MeterPeriod {
		readings[end] = float64(objects.Household{Seed: uint64(n)}.Litres(end))
	}
	return readings
}
