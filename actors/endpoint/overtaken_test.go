package endpoint

import (
	"errors"
	"slices"
	"testing"
	"time"

	"dormouse/actors/conn"
	"dormouse/actors/session"
	"dormouse/codec/coap"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
)

// updateOver returns an Update that was first sent some time ago over a TCP connection, or over UDP if stream is 0.
func (w *waiter) updateOver(stream uint32, age time.Duration) *Datagram {
	d := w.atLocation(9, age)
	d.Path.Stream, d.Late = stream, age >= time.Second
	return d
}

func TestADelayedConnectionDoesNotDisplaceANewerPath(t *testing.T) {
	const delayed = 2
	for name, c := range map[string]struct {
		first      uint32        // the path whose Update is handled first
		age        time.Duration // of that Update
		isReloaded bool
		want       coap.Code // the response to the delayed connection, whose Update is 3 seconds old
	}{
		"a newer connection":                 {first: 1, age: 2 * time.Second, want: conn.RelayCloseNow},
		"UDP":                                {first: 0, want: conn.RelayCloseNow},
		"a newer connection, after a reload": {first: 1, isReloaded: true, want: conn.RelayCloseNow},
		"an older connection":                {first: 1, age: 5 * time.Second, want: conn.RelayRepeatSoon},
	} {
		w := newWaiter(t)
		w.handle(w.updateOver(c.first, c.age))
		if c.isReloaded {
			w.e.connection = conn.State{}
		}
		w.handle(w.updateOver(delayed, 3*time.Second))
		var response coap.Message
		if len(w.fx.Sends) != 1 || w.fx.Sends[0].Path.Stream != delayed || coap.Parse(w.fx.Sends[0].Payload, &response) != nil {
			t.Fatalf("%s: the endpoint sends %v", name, w.fx.Sends)
		}
		if response.Code != c.want || w.e.at.Path.Stream != c.first {
			t.Errorf("%s: the response is %s, and the device has the stream %d", name, response.Code, w.e.at.Path.Stream)
		}
	}
}

func TestAnUpdateInTheBacklogOfTheOldConnectionDoesNotAbortTheNewOne(t *testing.T) {
	w := newWaiter(t)
	w.handle(w.updateOver(1, 0))
	w.now, w.e.connection = w.now.Add(time.Hour), conn.State{}
	w.handle(w.updateOver(1, 0))
	if second := w.updateOver(2, 3*time.Second); w.e.conn().IsOvertaken(w.now, second.Path, second.Arrived, w.e.at.LastUpdate) {
		t.Error("the new connection counts as the older one")
	}
}

func TestOnlyAValidRequestClosesTheCurrentConnection(t *testing.T) {
	withQuery := func(d *Datagram, query string) *Datagram {
		d.Message.AddString(coap.OptUriQuery, query)
		return d
	}
	withBody := func(d *Datagram, body string) *Datagram {
		d.Message.Payload = []byte(body)
		return d
	}
	withCode := func(d *Datagram, code coap.Code) *Datagram {
		d.Message.Code = code
		return d
	}
	asBlock := func(d *Datagram) *Datagram {
		d.Message.AddUint(coap.OptBlock1, 8) // the first of several blocks of 16 bytes
		return withBody(d, "</1/0>,</3/0>,</")
	}
	w := newWaiter(t)
	outdatedBlock := asBlock(w.atLocation(7, 0))
	outdatedUpdate, outdatedDeregister := w.atLocation(7, 0), withCode(w.atLocation(7, 0), coap.DELETE)
	w.handle(w.register(9, 0))
	w.handle(w.updateOver(1, 0))
	for name, c := range map[string]struct {
		request *Datagram
		want    coap.Code // Release asks the current connection to finish
	}{
		"an Update for the previous location":     {outdatedUpdate, coap.NotFound},
		"a De-register for the previous location": {outdatedDeregister, coap.NotFound},
		"an unknown version":                      {withQuery(w.register(7, 0), "lwm2m=9.1"), coap.PreconditionFailed},
		"a malformed lifetime":                    {withQuery(w.atLocation(7, 0), "lt=abc"), coap.BadRequest},
		"a Register with a malformed list":        {withBody(w.register(7, 0), "<"), coap.BadRequest},
		"an Update with a malformed list":         {withBody(w.atLocation(7, 0), "<"), coap.BadRequest},
		"a block for the previous location":       {outdatedBlock, coap.NotFound},
		"a block of a Register":                   {asBlock(w.register(7, 0)), coap.Continue},
		"a block of an Update":                    {asBlock(w.atLocation(7, 0)), coap.Continue},
		"a Register":                              {w.register(7, 0), conn.RelayDrain},
		"an Update":                               {w.atLocation(7, 0), conn.RelayDrain},
		"an Update with parameters":               {withQuery(w.atLocation(7, 0), "lt=60"), conn.RelayDrain},
		"a De-register":                           {withCode(w.atLocation(7, 0), coap.DELETE), conn.RelayDrain},
	} {
		w.handle(c.request)
		var sent coap.Message
		if len(w.fx.Sends) != 1 || coap.Parse(w.fx.Sends[0].Payload, &sent) != nil || sent.Code != c.want {
			t.Errorf("%s: the endpoint sends %v, want only %s", name, w.fx.Sends, c.want)
		}
	}
}

func TestOnlyTheLastBlockOfAValidRequestClosesTheCurrentConnection(t *testing.T) {
	const first, last = 0x08, 0x10 // values of the option Block1, for blocks of 16 bytes
	for name, c := range map[string]struct {
		request func(w *waiter) *Datagram
		success coap.Code
	}{
		"Register": {func(w *waiter) *Datagram { return w.register(7, 0) }, coap.Created},
		"Update":   {func(w *waiter) *Datagram { return w.atLocation(7, 0) }, coap.Changed},
	} {
		w := newWaiter(t)
		w.handle(w.updateOver(1, 0))
		block := func(option uint32, body string, want coap.Code) {
			t.Helper()
			d := c.request(w)
			d.Message.AddUint(coap.OptBlock1, option)
			d.Message.Payload = []byte(body)
			w.handle(d)
			isWanted := func(s Send) bool { return coap.Code(s.Payload[1]) == want }
			if !slices.ContainsFunc(w.fx.Sends, isWanted) || want != c.success && len(w.fx.Sends) != 1 {
				t.Fatalf("%s, block %q: the endpoint sends %v, want %s", name, body, w.fx.Sends, want)
			}
		}
		block(last, "5/0>", coap.RequestEntityIncomplete)
		block(first, "</1/0>,</3/0>,</", coap.Continue)
		block(last, "5/0", coap.BadRequest)
		block(first, "</1/0>,</3/0>,</", coap.Continue)
		if !w.e.awake(w.now) {
			t.Errorf("%s: an incomplete request holds back the requests for the current connection", name)
		}
		block(last, "5/0>", conn.RelayDrain)
		w.now = w.now.Add(time.Minute) // the old connection has not answered
		block(last, "5/0>", c.success)
		if objects := w.e.reg().Objects.Objects; len(objects) != 3 || w.e.at.Path.IsStream() || w.e.shard.uploads != 0 {
			t.Errorf("%s: the objects are %v, the path is %v, and %d bytes are kept", name, objects, w.e.at.Path, w.e.shard.uploads)
		}
	}
}

func TestAClockThatWasSetBackAbortsNoConnection(t *testing.T) {
	w := newWaiter(t)
	w.handle(w.updateOver(0, 0))
	w.now = w.now.Add(-time.Minute)
	w.handle(w.updateOver(1, 0))
	if w.e.at.Path.Stream != 1 {
		t.Error("the new connection has not become the device's path")
	}
}

func TestADelayedTLSHandshakeDoesNotDisplaceANewerOne(t *testing.T) {
	w := newWorld(t)
	w.handle(&Announce{
		Device: provision.Device{Endpoint: testName, Mode: provision.X509}, Serial: 1, Reply: func([]string, error) {},
	})
	credentials, _, _ := w.e.credentials()
	establish := func(stream uint32, age time.Duration) (result error) {
		s, err := session.NewTLS([]byte("certificate"))
		if err != nil {
			t.Fatal(err)
		}
		path := wire.ReturnPath{Peer: pathTo(w.peer).Peer, Listener: wire.SecureListener, Stream: stream}
		w.handle(&Establish{Session: s, Path: path, Serial: credentials.Serial, Age: age, Reply: func(err error) { result = err }})
		return result
	}
	if err := establish(1, 2*time.Second); err != nil {
		t.Fatal(err)
	}
	if err := establish(2, 3*time.Second); !errors.Is(err, ErrOvertaken) {
		t.Errorf("an older handshake gets %v", err)
	}
	if err := establish(3, time.Second); !errors.Is(err, errAwaitsOldStream) {
		t.Errorf("a newer handshake gets %v", err)
	}
}
