package virtual

import (
	"fmt"
	"iter"
	"slices"
	"strconv"

	"dormouse/bench/scenario"
	"dormouse/codec/coap"
	"dormouse/codec/content"
	"dormouse/codec/lwm2m"
)

const (
	gatewayObject = 25
	blockSize     = 1024
)

// gateways is what a group with end devices has besides.
type gateways struct {
	links []byte // the object list of each
	sends []int  // that were acknowledged, by gateway. Its end devices take turns
}

func newGateways(g *scenario.Group) gateways {
	links := append(slices.Clone(objectLinks), `,</25>;ver=2.0`...)
	for i := range g.EndDevices {
		links = fmt.Appendf(links, ",</25/%d>", i)
	}
	return gateways{links, make([]int, g.Devices)}
}

// writeLinks gives a Register one block of the object list.
func (g *gateways) writeLinks(m *coap.Message, block uint16) {
	rest := g.links[min(int(block)*blockSize, len(g.links)):]
	m.Payload = rest[:min(blockSize, len(rest))]
	if len(g.links) > blockSize {
		m.AddBlock(coap.OptBlock1, coap.Block{Num: uint32(block), More: len(rest) > blockSize, SZX: coap.SZXFor(blockSize)})
	}
}

func prefixOf(endDevice int) string { return "dev" + strconv.Itoa(endDevice) }

func (f *Fleet) deviceID(d *device, endDevice int) string {
	return "urn:dev:" + f.endpoint(d) + ":" + strconv.Itoa(endDevice)
}

// endDeviceValues are the resources of object 25 at or below a path.
func (f *Fleet) endDeviceValues(d *device, p lwm2m.Path) (nodes []lwm2m.Node) {
	for i := range d.group.EndDevices {
		instance := lwm2m.NewPath(gatewayObject, uint16(i))
		nodes = append(nodes,
			lwm2m.Node{Path: instance.Child(0), Value: lwm2m.String(f.deviceID(d, i))},
			lwm2m.Node{Path: instance.Child(1), Value: lwm2m.String(prefixOf(i))},
			lwm2m.Node{Path: instance.Child(3), Value: lwm2m.Corelnk("</3303/0>")})
	}
	return slices.DeleteFunc(nodes, func(n lwm2m.Node) bool { return !p.Contains(n.Path) })
}

// mark is the whole part of each temperature of an end device. It is negative, and no other device has it.
func (d *device) mark(endDevice int) int64 {
	const apart = 10_000 // more than a gateway has end devices
	return -1 - int64(d.index)*apart - int64(endDevice)
}

// endDevicePayload is a temperature of the end device whose turn it is, as SenML CBOR.
func (f *Fleet) endDevicePayload(d *device) []byte {
	i := d.group.sends[d.number()] % d.group.EndDevices
	value := lwm2m.Node{Path: Sensor, Value: lwm2m.Float(float64(d.mark(i)) + float64(f.random.IntN(8))/8)}
	payload, _ := content.Append(nil, lwm2m.FormatSenMLCBOR, Sensor, []lwm2m.Node{value}, content.Options{Root: "/" + prefixOf(i)}) // a float always fits
	return payload
}

// EndDevice is what one device behind a gateway has sent.
type EndDevice struct {
	Endpoint     string // that of its gateway, a slash, and its Device ID
	Mark         int64  // each of its temperatures, rounded down
	Acknowledged int    // Sends
}

// EndDevices yields those of a group.
func (f *Fleet) EndDevices(of *scenario.Group) iter.Seq[EndDevice] {
	g := f.groups[slices.IndexFunc(f.groups, func(g *group) bool { return g.Group == of })]
	return func(yield func(EndDevice) bool) {
		for n, sends := range g.sends {
			d := &g.devices[n]
			for i := range g.EndDevices {
				if !yield(EndDevice{f.endpoint(d) + "/" + f.deviceID(d, i), d.mark(i), (sends + g.EndDevices - 1 - i) / g.EndDevices}) {
					return
				}
			}
		}
	}
}
