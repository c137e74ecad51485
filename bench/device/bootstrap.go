package device

import (
	"strconv"
	"time"

	"dormouse/bench/device/access"
	"dormouse/bench/device/objects"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
)

// Contact is a server as the device's Security object has it.
type Contact struct {
	URI      string
	Identity string // of the pre-shared key; "" without DTLS
	key      string

	certified certified
}

// Key is the pre-shared key.
func (c Contact) Key() []byte { return []byte(c.key) }

// Contact is whom the device speaks to now, where it has an account at a bootstrap
// server; else the zero Contact, and its owner knows.
func (c *Client) Contact() Contact { return c.contact }

// Resources of an instance of /0, and the short server ID of one of /1.
const (
	securityURI      = 0
	securityAccount  = 1
	securityMode     = 2
	securityIdentity = 3
	securityKey      = 5
	securityServer   = 10
	modePSK          = 0
)

// becomeBare leaves a device its account at the bootstrap server, and nothing else of
// what servers are.
func (c *Client) becomeBare() {
	o := &c.product.options
	at := lwm2m.NewPath(0, o.Account)
	mode, who := int64(3), Credential{}
	if o.Credential != nil {
		mode, who = modePSK, o.Credential(c.endpoint)
	}
	if o.Certified {
		mode, who = modeCertificate, Credential{}
	}
	account := &objects.Instance{ID: o.Account}
	for id, v := range map[uint16]lwm2m.Value{
		securityURI: lwm2m.String(o.Bootstrap), securityAccount: lwm2m.Boolean(true), securityMode: lwm2m.Integer(mode),
		securityIdentity: lwm2m.Opaque([]byte(who.Identity)), 4: lwm2m.Opaque(nil), securityKey: lwm2m.Opaque(who.Key),
	} {
		account = account.With(objects.Resource{ID: id, Items: []objects.Item{{Value: v}}})
	}
	for object := range uint16(3) {
		access.Withdraw(c.tree, lwm2m.NewPath(object))
	}
	c.tree.Put(at.Object(), account)
	c.bare = true
}

// contactAt is the server of an instance of /0.
func (c *Client) contactAt(instance uint16, now time.Time) Contact {
	at := lwm2m.NewPath(0, instance)
	contact := Contact{URI: c.tree.Value(at.Child(securityURI), now).Text()}
	if c.tree.Value(at.Child(securityMode), now).Int() == modePSK {
		contact.Identity = c.tree.Value(at.Child(securityIdentity), now).Text()
		contact.key = c.tree.Value(at.Child(securityKey), now).Text()
	}
	if c.tree.Value(at.Child(securityMode), now).Int() == modeCertificate {
		contact.certified = c.certifiedAt(at, now)
	}
	return contact
}

// server finds the instance of /0 that belongs to /1/0, the server that the device takes.
func (c *Client) server(now time.Time) (instance uint16, found bool) {
	id := c.tree.Value(pathShortID, now)
	for _, i := range c.tree.Object(0).Instances {
		if !access.Account(c.tree, i.ID) && id.Kind() != lwm2m.KindNone && c.tree.Value(lwm2m.NewPath(0, i.ID, securityServer), now).Equal(id) {
			return i.ID, true
		}
	}
	return 0, false
}

// approach asks the bootstrap server where the device has no other, else it registers.
func (c *Client) approach(now time.Time) {
	if c.product.options.Bootstrap == "" {
		c.register(now)
		return
	}
	if instance, found := c.server(now); found && !c.bare {
		c.contact = c.contactAt(instance, now)
		c.register(now)
		return
	}
	c.contact = c.contactAt(c.product.options.Account, now)
	c.phase, c.at, c.enrolled = bootstrapping, now.Add(exchange.ExchangeLifetime), false
	req := &exchange.Request{Method: coap.POST, Path: "bs", Queries: []string{"ep=" + c.endpoint}, Format: lwm2m.FormatNone}
	if c.Version() != lwm2m.V1_0 {
		req.Queries = append(req.Queries, "pct="+strconv.Itoa(int(c.model.prefers)))
	}
	c.ask(now, toBootstrap, req)
}

// bootstrapAnswered waits for what the server does, or tries again later.
func (c *Client) bootstrapAnswered(now time.Time, code coap.Code, m *coap.Message) {
	if !code.IsSuccess() && !c.enrolled {
		c.attempts++
		c.wait(now, c.retryDelay(now, m))
	}
}

// enrol serves the requests of a bootstrap server. Paths have no alternate root there.
func (c *Client) enrol(r request) exchange.Answer {
	path, err := lwm2m.ParsePath(r.Path())
	if r.Code == coap.POST && r.Path() == "bs" {
		return c.finishBootstrap(r.now)
	}
	if err != nil {
		return exchange.Answer{Code: coap.NotFound}
	}
	r.path = path
	switch {
	case r.Code == coap.GET && path.IsRoot() && r.Accept() == lwm2m.FormatLink && c.Version() != lwm2m.V1_0:
		return exchange.Answer{Code: coap.Content, Format: lwm2m.FormatLink, Payload: link.AppendDiscover(nil, c.inventory(), "")}
	case r.Code == coap.GET && path.Len() > 0 && (path.Object() == 1 || path.Object() == 2) && c.Version() != lwm2m.V1_0:
		return c.sliced(r, c.read)
	case r.Code == coap.PUT:
		nodes, code := c.decodeBody(r)
		if code == coap.Empty {
			code = access.Provide(c.tree, path, nodes)
		}
		return exchange.Answer{Code: code}
	case r.Code == coap.DELETE && path.IsRoot() && c.product.manner.RefusesDeleteAll && c.tree.Exists(pathFirmware):
	case r.Code == coap.DELETE:
		return exchange.Answer{Code: access.Withdraw(c.tree, path)}
	}
	return exchange.Answer{Code: coap.MethodNotAllowed}
}

// inventory is the answer to a Bootstrap-Discover of the root.
func (c *Client) inventory() []link.Discovered {
	list := access.Inventory(c.tree)
	if !c.product.manner.DiscoversAs10 {
		return list
	}
	return append([]link.Discovered{
		{Attributes: []link.Param{{Name: "lwm2m", Value: "1.0"}}},
		{Path: lwm2m.NewPath(0), Attributes: []link.Param{{Name: "ver", Value: "1.2"}}},
	}, list[1:]...)
}

// finishBootstrap looks whether there is a server to register at (OMA Core 6.1.7.3). The
// device stays for a while: its answer may be lost.
func (c *Client) finishBootstrap(now time.Time) exchange.Answer {
	_, found := c.server(now)
	if !found || c.product.manner.QueueBinding == RefusesQ && c.hasQueueBinding(now) {
		return exchange.Answer{Code: coap.NotAcceptable}
	}
	if !c.enrolled {
		c.enrolled, c.bare, c.attempts = true, false, 0
		c.at = now.Add(actDelay)
		c.tell(now, Event{Kind: Bootstrapped})
	}
	return exchange.Answer{Code: coap.Changed}
}

// pathShortID is the short server ID of the server that the device takes.
var pathShortID = lwm2m.NewPath(1, 0, 0)
