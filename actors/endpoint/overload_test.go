package endpoint

import (
	"net/netip"
	"testing"
	"time"

	"dormouse/actors/overload"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

func TestSendsOfAnOverloadedNode(t *testing.T) {
	w, backlog, now := newWorld(t), 0, time.Unix(1_800_000_000, 0)
	w.env.Backlog = func() int { return backlog }
	shard, err := NewShard(w.env, 0)
	if err != nil {
		t.Fatal(err)
	}
	var mid uint16
	post := func(e *Endpoint, path, query string, f lwm2m.Format, payload string) (answer coap.Message) {
		mid++
		d := &Datagram{Path: wire.ReturnPath{Peer: netip.MustParseAddrPort("192.0.2.1:9")}}
		d.Message = coap.Message{Code: coap.POST, MessageID: mid, Payload: []byte(payload)}
		d.Message.AddPath(path)
		d.Message.AddUint(coap.OptContentFormat, uint32(f))
		if query != "" {
			d.Message.AddString(coap.OptUriQuery, query)
		}
		var fx Effects
		e.Handle(now, d, &fx)
		if err := coap.Parse(fx.Sends[0].Payload, &answer); err != nil {
			t.Fatal(err)
		}
		return answer
	}
	deviceOf := func(tenant string) *Endpoint {
		w.env.Config.UnknownTenant = tenant
		e := New(shard, w.env.Key.Endpoint(tenant))
		post(e, "rd", "ep="+tenant, lwm2m.FormatLink, "</3/0>")
		return e
	}
	wantTaken := func(e *Endpoint, of, want int) {
		t.Helper()
		taken := 0
		for range of {
			answer := post(e, "dp", "", lwm2m.FormatSenMLJSON, `[{"n":"/3/0/9","v":50}]`)
			if age, _ := answer.Uint(coap.OptMaxAge); answer.Code == coap.Changed {
				taken++
			} else if answer.Code != coap.ServiceUnavailable || age < 2 {
				t.Fatalf("%s with Max-Age %d", answer.Code, age)
			}
		}
		if taken != want {
			t.Errorf("%d of %d Sends are taken, want %d", taken, of, want)
		}
	}
	loud, quiet := deviceOf("loud"), deviceOf("quiet")
	wantTaken(loud, 500, 500)

	backlog = overload.LimitSends
	wantTaken(loud, 500, 218) // 32 KiB at 128 + 23 bytes each
	wantTaken(quiet, 100, 100)
	if answer := post(loud, "rd/"+string(loud.reg().Location(loud.id).Append(nil)), "", lwm2m.FormatLink, ""); answer.Code != coap.Changed {
		t.Errorf("its Update: %s", answer.Code)
	}
	now = now.Add(time.Second)
	wantTaken(loud, 100, 100)
}
