package virtual

import (
	"cmp"
	"slices"

	"dormouse/bench/device/fota"
	"dormouse/codec/coap"
	"dormouse/codec/content"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
)

// Sensor is the resource that devices send and notify: a temperature.
var Sensor = lwm2m.NewPath(3303, 0, 5700)

var (
	objectLinks   = []byte(`</1/0>,</3/0>,</5/0>,</3303/0>`)
	cellularLinks = []byte(`</1/0>,</3/0>,</4/0>,</5/0>,</3303/0>`)

	pathDevice     = lwm2m.NewPath(3, 0)
	pathTrigger    = lwm2m.NewPath(1, 0, 8)
	pathReboot     = lwm2m.NewPath(3, 0, 4)
	pathPackage    = lwm2m.NewPath(5, 0, 0)
	pathPackageURI = lwm2m.NewPath(5, 0, 1)
	pathInstall    = lwm2m.NewPath(5, 0, 2)

	pushOnly fota.Options
)

const factoryVersion = "1.0"

// The lowest temperatures of a device that is calm, and of one with an alarm.
const calm, hot = 20, 90

func (f *Fleet) sample(least float64) lwm2m.Node {
	return lwm2m.Node{Path: Sensor, Value: lwm2m.Float(least + float64(f.random.IntN(64))/8)}
}

// sendPayload is a temperature as SenML CBOR.
func (f *Fleet) sendPayload(alarm bool) []byte {
	least := float64(calm)
	if alarm {
		least = hot
	}
	payload, _ := content.Append(nil, lwm2m.FormatSenMLCBOR, Sensor, []lwm2m.Node{f.sample(least)}, content.Options{}) // a float always fits
	return payload
}

// values are the resources of a device at or below a path.
func (f *Fleet) values(d *device, p lwm2m.Path) []lwm2m.Node {
	if p.Len() > 0 && p.Object() == gatewayObject {
		return f.endDeviceValues(d, p)
	}
	sample := f.sample(calm)
	if d.group.Meter {
		sample = f.meterPayload(d)
	}
	if p == d.group.sensor() {
		return []lwm2m.Node{sample}
	}
	firmware := &fota.Object{Version: factoryVersion}
	if d.managed != nil && d.managed.firmware != nil {
		firmware = d.managed.firmware
	}
	nodes := append(f.traitValues(d), []lwm2m.Node{
		{Path: lwm2m.NewPath(1, 0, 0), Value: lwm2m.Integer(1)},
		{Path: lwm2m.NewPath(1, 0, 1), Value: lwm2m.Integer(int64(d.group.Lifetime.Seconds()))},
		{Path: lwm2m.NewPath(1, 0, 6), Value: lwm2m.Boolean(false)},
		{Path: lwm2m.NewPath(1, 0, 7), Value: lwm2m.String(d.group.binding())},
		{Path: lwm2m.NewPath(3, 0, 0), Value: lwm2m.String("dormouse-bench")},
		{Path: lwm2m.NewPath(3, 0, 1), Value: lwm2m.String(cmp.Or(d.group.Model, d.group.Name))},
		{Path: lwm2m.NewPath(3, 0, 3), Value: lwm2m.String(firmware.Version)},
		{Path: lwm2m.NewPath(3, 0, 11, 0), Value: lwm2m.Integer(0)},
		{Path: lwm2m.NewPath(3, 0, 16), Value: lwm2m.String(d.group.binding())},
		{Path: lwm2m.NewPath(5, 0, 3), Value: lwm2m.Integer(int64(firmware.State))},
		{Path: lwm2m.NewPath(5, 0, 5), Value: lwm2m.Integer(int64(firmware.Result))},
		{Path: lwm2m.NewPath(5, 0, 9), Value: lwm2m.Integer(pushOnly.Method())},
		sample,
	}...)
	nodes = slices.DeleteFunc(nodes, func(n lwm2m.Node) bool { return !p.Contains(n.Path) })
	slices.SortFunc(nodes, func(a, b lwm2m.Node) int { return a.Path.Compare(b.Path) })
	return nodes
}

// read answers a Read. If the server names no format, the device takes text for
// a single value and TLV for more.
func (f *Fleet) read(d *device, p lwm2m.Path, format lwm2m.Format) exchange.Answer {
	values := f.values(d, p)
	switch {
	case len(values) == 0:
		return exchange.Answer{Code: coap.NotFound}
	case format == lwm2m.FormatNone && values[0].Path == p:
		format = lwm2m.FormatText
	case format == lwm2m.FormatNone:
		format = lwm2m.FormatTLV
	}
	payload, err := content.Append(nil, format, p, values, content.Options{})
	if err != nil {
		return exchange.Answer{Code: coap.NotAcceptable}
	}
	return exchange.Answer{Code: coap.Content, Format: format, Payload: payload}
}
