package route

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/shell"
	"dormouse/codec/coap"
	"dormouse/codec/wire"
)

func TestASendFollowsTheUnansweredAnnouncementOfItsAddress(t *testing.T) {
	type step func(*Router)
	receive := func(datagram []byte) step { return func(r *Router) { r.Receive(path, datagram) } }
	respond := func(kind coap.Type, code coap.Code, id uint16, token ...byte) step {
		response := build(kind, code, "", func(m *coap.Message) { m.MessageID, m.Token = id, token })
		return func(r *Router) { r.Announcements.Sending(path, response) }
	}
	wait := func(d time.Duration) step { return func(*Router) { <-time.After(d) } } // on the simulated clock
	rawUpdate := build(coap.Confirmable, coap.POST, "rd/"+location)
	update := receive(rawUpdate)
	register := receive(build(coap.Confirmable, coap.POST, "rd", query("ep=urn:dev:1")))
	registerOther := receive(build(coap.Confirmable, coap.POST, "rd", query("ep=other")))
	forwardUpdate := func(r *Router) { r.Forwarded(&wire.Forward{Path: path, Hops: 1, Datagram: rawUpdate}) }
	const ack, non, almost = coap.Acknowledgement, coap.NonConfirmable, announcementLifetime - time.Second

	for name, c := range map[string]struct {
		steps     []step
		announced bool
	}{
		"nothing":                     {nil, false},
		"Register":                    {[]step{register}, true},
		"Update":                      {[]step{update}, true},
		"De-register":                 {[]step{receive(build(coap.Confirmable, coap.DELETE, "rd/"+location))}, false},
		"the later of two":            {[]step{registerOther, update}, true},
		"received by another node":    {[]step{forwardUpdate}, false},
		"answered":                    {[]step{update, respond(ack, coap.Changed, 7, 0xab)}, false},
		"refused":                     {[]step{update, respond(ack, coap.NotFound, 7, 0xab)}, false},
		"answered separately":         {[]step{update, respond(non, coap.Changed, 99, 0xab)}, false},
		"an earlier request answered": {[]step{update, respond(ack, coap.Changed, 6, 0xab)}, true},
		"another token answered":      {[]step{update, respond(non, coap.Changed, 7, 0xcd)}, true},
		"a request of the server":     {[]step{update, respond(coap.Confirmable, coap.GET, 7, 0xab)}, true},
		"expired":                     {[]step{update, wait(announcementLifetime)}, false},
		"retransmitted":               {[]step{update, wait(almost), update, wait(almost)}, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			router, _ := newRouter()
			next := new(relay)
			router.Shell, router.Announcements = next, new(Announcements)
			for _, do := range c.steps {
				do(router)
			}
			router.Receive(path, build(coap.Confirmable, coap.POST, "dp"))
			want := shell.ToSign(wire.AddressSign(peer))
			if c.announced {
				want = want.Found(owner, true)
			}
			if next.to != want || next.d.Hinted != c.announced || (next.d.Endpoint == owner) != c.announced {
				t.Errorf("%s: the Send goes to %+v with the endpoint %x", name, next.to, next.d.Endpoint)
			}
		})
	}
}

func TestAnnouncementsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var all Announcements
		part := &all.parts[0]
		announce := func(times int) {
			for i := 0; times > 0; i++ {
				from := netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 0, 0, byte(i >> 16)}), uint16(i))
				if address := wire.AddressSign(from); address.Slot(announcementParts) == 0 {
					all.add(wire.ReturnPath{Peer: from}, &coap.Message{}, owner)
					times--
				}
			}
		}
		announce(announcementsPerPart + 100)
		if len(part.byAddress) != announcementsPerPart {
			t.Errorf("a part holds %d announcements", len(part.byAddress))
		}
		<-time.After(announcementLifetime) // on the simulated clock
		announce(1)
		if len(part.byAddress) != 1 || part.hasGrown {
			t.Errorf("%d announcements remain after their lifetime", len(part.byAddress))
		}
	})
}
