package device

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/content"
	"dormouse/codec/exchange"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"

	"dormouse/bench/device/objects"
	"dormouse/bench/device/report"
)

// maxEndDevices is more than a dormouse takes of one gateway, so that its refusal can be tried.
const maxEndDevices = 2000

// The resources of an instance of object 25.
const (
	resourceDeviceID = 0
	resourcePrefix   = 1
	resourceObjects  = 3
)

// endDevice is a device behind a gateway. The gateway's code serves it: actAs exchanges
// its tree, attributes and watches with those of the Client.
type endDevice struct {
	instance   lwm2m.Path // of object 25
	prefix     string
	tree       *objects.Tree
	attributes report.Attributes
	watches    []*watch
}

func (o Options) validateGateway() error {
	if o.EndDevices < 0 || o.EndDevices > maxEndDevices || o.EndDevices > 0 && o.Version == lwm2m.V1_0 {
		return fmt.Errorf("device: a gateway must have 1 to %d end devices, and must use LwM2M 1.1 or later", maxEndDevices)
	}
	return nil
}

// addGateway gives the generation object 25, and the profile of its end devices.
func (g *generation) addGateway() (err error) {
	g.profile = g.profile.WithGateway()
	g.endDevice, err = objects.NewEndDeviceProfile(g.profile.Version())
	return err
}

// installEndDevices gives a gateway its end devices, each with an instance of object 25.
func (c *Client) installEndDevices() {
	c.endDevices = make([]endDevice, c.product.options.EndDevices)
	for i := range c.endDevices {
		sensors := *c.tree.Sensors()
		sensors.Seed = c.random.Uint64()
		e := &c.endDevices[i]
		e.instance = lwm2m.NewPath(objects.Gateway, uint16(i))
		e.prefix = "dev" + strconv.Itoa(i)
		e.tree = objects.NewTree(c.model.endDevice, sensors)
		c.tree.Put(objects.Gateway, &objects.Instance{ID: uint16(i)})
		c.tree.Set(e.instance.Child(resourceDeviceID), lwm2m.String(fmt.Sprintf("urn:dev:%s:%d", c.endpoint, i)))
		c.tree.Set(e.instance.Child(resourcePrefix), lwm2m.String(e.prefix))
		c.listObjectsOf(e)
	}
}

// listObjectsOf writes the objects of an end device into its instance of object 25.
func (c *Client) listObjectsOf(e *endDevice) {
	var list link.ObjectList
	for _, o := range e.tree.Objects() {
		p := lwm2m.NewPath(o.Definition.ID)
		list.Objects = append(list.Objects, link.Object{Path: p, Version: e.tree.Profile().Listed(o.Definition.ID)})
		for _, instance := range o.Instances {
			list.Objects = append(list.Objects, link.Object{Path: p.Child(instance.ID)})
		}
	}
	c.tree.Set(e.instance.Child(resourceObjects), lwm2m.Corelnk(string(list.Append(nil))))
}

// actAs calls do with the end device in the gateway's place. It does nothing if the end device
// has left, which it does when the server deletes its instance of object 25.
func (c *Client) actAs(e *endDevice, do func()) {
	if c.tree.Value(e.instance.Child(resourcePrefix), time.Time{}).Text() != e.prefix {
		return
	}
	swap := func(acting *endDevice) {
		c.acting = acting
		c.tree, e.tree = e.tree, c.tree
		c.attributes, e.attributes = e.attributes, c.attributes
		c.watches, e.watches = e.watches, c.watches
	}
	swap(e)
	defer swap(nil)
	do()
}

// eachObserved calls do as each end device that is observed. Within actAs it does nothing.
func (c *Client) eachObserved(do func()) {
	for i := 0; c.acting == nil && i < len(c.endDevices); i++ {
		if e := &c.endDevices[i]; len(e.watches) > 0 {
			c.actAs(e, do)
		}
	}
}

// ownTree has the server object, also within actAs.
func (c *Client) ownTree() *objects.Tree {
	if c.acting != nil {
		return c.acting.tree
	}
	return c.tree
}

// underPrefix adds the prefix to the options of a payload, within actAs.
func (c *Client) underPrefix(o content.Options) content.Options {
	if e := c.acting; e != nil {
		o.Types = c.model.endDevice.Types()
		o.Root = o.Root + "/" + e.prefix
		o.Prefix = e.prefix
	}
	return o
}

// answerForEndDevice answers a request whose path is none of the device's own.
// Like Anjay, it has 4.04 for an unknown prefix and 4.00 for a prefix alone.
func (c *Client) answerForEndDevice(now time.Time, m *coap.Message) exchange.Answer {
	a := exchange.Answer{Code: coap.NotFound}
	rest, inRoot := strings.CutPrefix("/"+m.Path(), c.product.options.Root+"/")
	prefix, rest, _ := strings.Cut(rest, "/")
	i := slices.IndexFunc(c.endDevices, func(e endDevice) bool { return e.prefix == prefix })
	if !inRoot || i < 0 {
		return a
	}
	e := &c.endDevices[i]
	structure := e.tree.Structure()
	c.actAs(e, func() {
		if path, err := lwm2m.ParsePath(rest); err != nil || path.IsRoot() {
			a.Code = coap.BadRequest
		} else if body, done, early := c.upload.Handle(now, m, c.product.options.MaxBody); !done {
			a = *early
		} else {
			a = c.doWithFault(request{m, path, body, now})
		}
	})
	if e.tree.Structure() != structure {
		c.listObjectsOf(e)
	}
	return a
}

// nextPayload is payload for the next sender of a report: first the device itself, and then each
// of its end devices. It puts the report back while one of them is left.
func (c *Client) nextPayload(now time.Time, r Report) (b []byte, f lwm2m.Format, ok bool) {
	sender := r.sender
	r.sender++
	if sender < len(c.endDevices) {
		c.sends = slices.Insert(c.sends, 0, r)
	}
	if sender == 0 {
		return c.payload(now, r)
	}
	c.actAs(&c.endDevices[sender-1], func() { b, f, ok = c.payload(now, r) })
	return b, f, ok
}
