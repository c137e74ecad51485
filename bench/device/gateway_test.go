package device

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
)

func TestGatewayAnswersUnderPrefixes(t *testing.T) {
	w := meet(t, Options{EndDevices: 2, Version: lwm2m.V1_2})
	if list := string(w.seen[0].body); !strings.Contains(list, "</25>;ver=2.0,</25/0>,</25/1>,") {
		t.Error(list)
	}
	if got := w.values("/25/1", w.get("/25/1", lwm2m.FormatTLV)); got != "/25/1/0 urn:dev:dev:1\n/25/1/1 dev1\n/25/1/3 </3303>;ver=1.1,</3303/0>" {
		t.Error(got)
	}
	for f, name := range map[lwm2m.Format]string{lwm2m.FormatSenMLJSON: `"/dev1/3303/0/5700"`, lwm2m.FormatLwM2MCBOR: "\x64dev1"} {
		if got := w.get("/dev1/3303/0/5700", f).Payload; !bytes.Contains(got, []byte(name)) {
			t.Errorf("%s: %q", f, got)
		}
	}
	w.write("/dev0/3303/0/5750", "cellar")
	w.expect(w.do(coap.PUT, "/dev1/3303/0/5750", lwm2m.FormatSenMLJSON, `[{"n":"/dev1/3303/0/5750","vs":"roof"}]`), coap.Changed)
	for path, want := range map[string]string{"/dev0/3303/0/5750": "cellar", "/dev1/3303/0/5750": "roof", "/3303/0/5750": "room"} {
		if got := w.value(path); got != want {
			t.Errorf("%s is %q", path, got)
		}
	}
	w.expect(w.ask(plain(coap.POST, "/dev0/3303/0/5605")), coap.Changed)
	w.attach("/dev0/3303/0/5700?pmax=7")
	if own, other := w.discover("/dev0/3303/0/5700"), w.discover("/dev1/3303/0/5700"); own != "</3303/0/5700>;pmax=7" || other != "</3303/0/5700>" {
		t.Error(own, other)
	}
	for path, code := range map[string]coap.Code{"/dev2/3303": coap.NotFound, "/dev0": coap.BadRequest, "/dev0/3/0": coap.NotFound, "/dev0/1/0": coap.NotFound} {
		w.expect(w.get(path, lwm2m.FormatNone), code)
	}
}

func TestEndDevicesNotifyAndLeave(t *testing.T) {
	w := meet(t, Options{EndDevices: 2})
	_, directory := w.observe(plain(coap.GET, "/25"))
	_, first := w.observe(plain(coap.GET, "/dev0/3303/0/5700"))
	_, second := w.observe(plain(coap.GET, "/dev1/3303/0/5700"))
	w.run(time.Minute)
	if len(w.of(first)) == 0 || !bytes.Contains(w.of(first)[0].message.Payload, []byte("/dev0/")) {
		t.Fatal(w.of(first))
	}
	w.expect(w.ask(plain(coap.DELETE, "/25/0")), coap.Deleted)
	w.expect(w.get("/dev0/3303", lwm2m.FormatNone), coap.NotFound)
	w.notified = nil
	w.run(time.Minute)
	if len(w.of(first)) > 0 || len(w.of(second)) == 0 || len(w.of(directory)) == 0 {
		t.Errorf("notifications after dev0 has left: %d of it, %d of dev1, %d of /25", len(w.of(first)), len(w.of(second)), len(w.of(directory)))
	}
	w.rejected = string(second)
	w.run(time.Minute)
	if len(w.device.endDevices[1].watches) > 0 {
		t.Error("a Reset has not ended the observation")
	}
}

func TestEachEndDeviceSends(t *testing.T) {
	w := meet(t, Options{EndDevices: 2 * maxSends, Send: Report{Paths: []lwm2m.Path{at("/3/0/9"), at("/3303/0/5700")}, Format: lwm2m.FormatSenMLJSON, Every: time.Minute}})
	w.run(90 * time.Second)
	if len(w.sends) != 1+2*maxSends {
		t.Fatalf("%d Sends", len(w.sends))
	}
	if own, last := string(w.sends[0].body), string(w.sends[2*maxSends].body); strings.Contains(own, "dev") || !strings.Contains(last, `"/dev15/3303/0/`) {
		t.Error(own, last)
	}
}
