package virtual

import (
	"cmp"

	"dormouse/bench/device/fota"
	"dormouse/bench/device/lot"
	"dormouse/codec/coap"
	"dormouse/codec/content"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
)

var (
	pathZone = lwm2m.NewPath(3, 0, 15)
	pathCell = lwm2m.NewPath(4, 0, 8)

	coreTypes = model.Core().Types(func(object uint16) lwm2m.Version { return link.VersionOf(object, lwm2m.Version{}, lwm2m.V1_1) })
)

func (f *Fleet) seedOf(d *device) uint64 { return f.options.Seed + uint64(d.index)*0x9e3779b97f4a7c15 }

// firmwareOf returns object 5 of a device, and makes it at its first use.
func (f *Fleet) firmwareOf(d *device) *fota.Object {
	if g := d.group; d.manage().firmware == nil {
		o := &fota.Options{Fail: g.Result, Fault: g.Fault, Share: g.FailShare, FaultAfter: g.FailAfter}
		d.managed.firmware = fota.New(o.For(f.seedOf(d), ""), factoryVersion)
	}
	return d.managed.firmware
}

func (f *Fleet) isMute(d *device) bool {
	return d.managed != nil && d.managed.firmware != nil && d.managed.firmware.MuteFor(f.clock()) > 0
}

// zoneOf is the zone that the server wrote, unless the device has drifted since.
func (f *Fleet) zoneOf(d *device) string {
	m := d.managed
	g := d.group
	if m != nil && (g.DriftAfter == 0 || f.now < m.zoneWritten+g.DriftAfter) {
		return cmp.Or(m.zone, g.Zone)
	}
	return d.group.Zone
}

func (f *Fleet) writeZone(d *device, m *coap.Message) coap.Code {
	nodes, err := content.Decode(m.ContentFormat(), pathZone, m.Payload, content.Options{Types: coreTypes})
	if err != nil || len(nodes) != 1 || nodes[0].Value.Text() == "" {
		return coap.BadRequest
	}
	d.manage().zone = nodes[0].Value.Text()
	d.managed.zoneWritten = f.now
	return coap.Changed
}

// traitValues are the resources that only some groups have.
func (f *Fleet) traitValues(d *device) (nodes []lwm2m.Node) {
	if d.group.Zone != "" {
		nodes = append(nodes, lwm2m.Node{Path: pathZone, Value: lwm2m.String(f.zoneOf(d))})
	}
	if n := d.group.Cells; n > 0 {
		nodes = append(nodes, lwm2m.Node{Path: pathCell, Value: lwm2m.Integer(int64(1 + lot.Cell.Pick(f.seedOf(d), n)))})
	}
	return nodes
}
