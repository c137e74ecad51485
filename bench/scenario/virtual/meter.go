package virtual

import (
	"dormouse/bench/device/objects/watermeter"
	"dormouse/codec/lwm2m"
)

var meterLinks = []byte(`</1/0>,</3/0>,</5/0>,</10262/0>,</10266/1>`)

// sensor is the resource that the group's devices notify.
func (g *group) sensor() lwm2m.Path {
	if g.Meter {
		return watermeter.Delivery
	}
	return Sensor
}

// meterPayload has the readings of the day before the run, from a meter's first upload on.
func (f *Fleet) meterPayload(d *device) lwm2m.Node {
	node := lwm2m.Node{Path: watermeter.Delivery.Child(0), Value: watermeter.NoNews}
	if d.manage().notified {
		house := watermeter.Household{Seed: uint64(d.index - d.group.devices[0].index)}
		today := watermeter.Midnight(f.epoch.Unix())
		node.Value = house.Payload(today-watermeter.Day, today)
	}
	return node
}

// MeterReadings returns what meter n of a group uploads, by Unix times.
func (f *Fleet) MeterReadings(n int) map[int64]float64 {
	readings := map[int64]float64{}
	today := watermeter.Midnight(f.epoch.Unix())
	for end := today; end > today-watermeter.Day; end -= watermeter.Period {
		readings[end] = float64(watermeter.Household{Seed: uint64(n)}.Litres(end))
	}
	return readings
}
