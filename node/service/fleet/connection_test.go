package fleet

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/traffic"
	"dormouse/node/api"
)

// addDTLSMeter stores a device that has woken up every ten minutes, the last time now. Each letter of wakeUps stands for
// a wake-up with a full handshake (F), with a resumed one (R), or without any (-).
func (n *node) addDTLSMeter(tenant, name, wakeUps string) ids.Endpoint {
	var history traffic.HandshakeHistory
	id := n.device(name, func(r *endpoint.Registration, c *endpoint.Contact) {
		r.Tenant, r.Lifetime, c.Lifetime = tenant, 86400, 86400
		c.Secured, c.Path.Listener, c.LastContact = true, wire.SecureListener, time.Time{}
		for i, kind := range wakeUps {
			at := time.Now().Add(time.Duration(i+1-len(wakeUps)) * 10 * time.Minute)
			if kind != '-' {
				before := traffic.Activity{Beats: c.Beats, LastContact: c.LastContact}
				history.Add(traffic.CompletedHandshake{At: at, IsResumed: kind == 'R'}, before, 0)
			}
			c.Beats.Heard(c.LastContact, at, time.Minute, 0)
			c.LastContact = at
		}
	})
	n.put(n.env.Shards.Of(id), wire.ClassHandshakes, wire.EndpointKey(id), history.Append(nil))
	return id
}

// noTraffic is how the API shows the traffic of a device that has had none.
const (
	noTraffic = `"traffic":{"thisMonth":{"month":"2026-11",` + noCounts + `},"lastMonth":{"month":"2026-10",` + noCounts + `}}`
	noCounts  = `"bytesFromDevice":0,"bytesToDevice":0,"datagramsFromDevice":0,"datagramsToDevice":0,"handshakes":0,"registers":0,"retransmissions":0`
)

func TestRhythmSaysHowADeviceConnects(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		add := func(name string, change func(*endpoint.Contact)) ids.Endpoint {
			return n.device(name, func(_ *endpoint.Registration, c *endpoint.Contact) { change(c) })
		}
		const closed = `"disconnected":"connectionClosed"}`
		var onlyProof traffic.HandshakeHistory
		onlyProof.SetProof([]byte("proof"))
		upgraded := add("upgraded", func(c *endpoint.Contact) { c.Path.Listener, c.Secured = wire.SecureListener, true })
		n.put(n.env.Shards.Of(upgraded), wire.ClassHandshakes, wire.EndpointKey(upgraded), onlyProof.Append(nil))
		for id, want := range map[ids.Endpoint]string{
			upgraded: `{"transport":"DTLS"}`,
			add("never seen", func(c *endpoint.Contact) { c.Path = wire.ReturnPath{} }):        ``,
			add("plain", func(*endpoint.Contact) {}):                                           `{"transport":"UDP"}`,
			add("taken", func(c *endpoint.Contact) { c.Displaced, c.Signposted = true, true }): `{"transport":"UDP","disconnected":"addressTaken"}`,
			add("restored", func(c *endpoint.Contact) { c.Displaced = true }):                  `{"transport":"UDP","disconnected":"addressDropped"}`,
			add("open", func(c *endpoint.Contact) { c.Path.Stream = 1 }):                       `{"transport":"TCP"}`,
			add("closed", func(c *endpoint.Contact) { c.Path.Stream, c.Displaced = 1, true }):  `{"transport":"TCP",` + closed,
			add("closed TLS", func(c *endpoint.Contact) {
				c.Path.Stream, c.Path.Listener, c.Secured = 1, wire.SecureListener, true
			}): `{"transport":"TLS",` + closed,
			add("no record", func(c *endpoint.Contact) { c.Path.Listener, c.Secured = wire.SecureListener, true }): `{"transport":"DTLS"}`,
			n.addDTLSMeter("", "meter", "FFR-R--"): `{"transport":"DTLS","connectionId":false,` +
				`"handshakes":{"full":2,"resumed":2,"wakeUps":7,"mostlyFull":false}}`,
		} {
			rhythm, err := n.Rhythm(t.Context(), id.Object())
			var shown struct{ Connection json.RawMessage }
			if err == nil {
				err = json.Unmarshal(platform.Encode(rhythm), &shown)
			}
			if want != "" {
				want = strings.TrimSuffix(want, "}") + "," + noTraffic + "}"
			}
			if err != nil || string(shown.Connection) != want {
				t.Errorf("%s, %v; want %s", shown.Connection, err, want)
			}
		}
	})
}

func TestOperationWaitsForAClosedConnection(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		id := n.device("d", func(_ *endpoint.Registration, c *endpoint.Contact) { c.Path.Stream, c.Displaced = 1, true })
		op, err := n.CreateOperation(t.Context(), platform.NewOperation{Device: id.Object(), Text: "read /3"}, api.IdempotencyKey{})
		if err == nil {
			op, err = n.Operation(t.Context(), op.ID)
		}
		w := op.Waiting
		if err != nil || w == nil || w.Reason != platform.WaitsForConnection || !strings.Contains(w.Text, "connection has closed") {
			t.Errorf("%+v, %v", w, err)
		}
	})
}

func TestOverviewNamesDevicesWithFullHandshakes(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		n.useTables()
		expect := func(tenant, want string) {
			t.Helper()
			o, err := n.In(tenant).Overview(t.Context())
			got := fmt.Sprint(o.FullHandshakes.Count)
			for _, d := range o.FullHandshakes.Devices {
				got += fmt.Sprintf(" %s:%d", d.Name, d.Percent)
			}
			if err != nil || got != want {
				t.Errorf("tenant %q: %s, %v; want %s", tenant, got, err, want)
			}
		}
		n.addDTLSMeter("", "often", "FFFFFFRR")
		n.addDTLSMeter("", "very-often", "FFFFFF")
		n.addDTLSMeter("", "new", "FFF")
		n.addDTLSMeter("", "resuming", "FFRRRRRR")
		ofAcme := fmt.Sprint(maxNamedForHandshakes + 30)
		for i := range maxNamedForHandshakes + 30 {
			n.addDTLSMeter("acme", fmt.Sprintf("m%02d", i), "FFFFFF")
			if i < maxNamedForHandshakes {
				ofAcme += fmt.Sprintf(" m%02d:100", i)
			}
		}
		expect("", "2 very-often:100 often:75")
		expect("acme", ofAcme)

		// Only the contact record shows that the device now wakes up without a handshake.
		n.addDTLSMeter("", "very-often", "FFFFFF------")
		pass(3 * time.Second)
		expect("", "1 often:75")
		pass(49 * time.Hour)
		expect("", "0")
	})
}

func TestOverviewMergesFullHandshakesOfNodes(t *testing.T) {
	const remote = `{"fullHandshakes":{"count":30,"devices":[{"id":"7","name":"b","percent":90}]}}`
	all, other := newOverviewPart(), newOverviewPart()
	all.FullHandshakes = api.FullHandshakes{Count: 1, Devices: []api.FullHandshakeDevice{{ID: "8", Name: "a", Percent: 60}}}
	if err := json.Unmarshal([]byte(remote), other); err != nil {
		t.Fatal(err)
	}
	all.merge(other)
	if got := fmt.Sprint(all.FullHandshakes); got != "{31 [{7 b 90} {8 a 60}]}" {
		t.Error(got)
	}
}
