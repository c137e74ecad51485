package endpoint

import (
	"bytes"
	"testing"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/contactcache"
	"dormouse/actors/session"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/lwm2m"
	"dormouse/codec/senml"
)

// sleeper is a meter in a DTLS session, whose endpoint leaves memory after each message.
type sleeper struct {
	*meter
	cache    *contactcache.Cache
	device   secured
	datagram Datagram
	fx       Effects
	buffer   []byte
}

func newSleeper(t testing.TB, mapping string) *sleeper {
	s := &sleeper{meter: newMeter(t, mapping), device: secured{next: 1}}
	s.env.Seal = &plainSeal{}
	established := session.Established{
		Secrets: dtlsrec.Secrets{Suite: dtlsrec.CCM8, Master: bytes.Repeat([]byte{1}, 48)}, Identity: "psk-1", Sent: 1, Window: dtlsrec.FullWindow(0),
	}
	live, err := session.New(established)
	if err == nil {
		s.device.cipher, err = dtlsrec.NewCipher(established.Secrets, false)
	}
	if err != nil {
		t.Fatal(err)
	}
	at := &s.e.at
	at.Secured, at.Session, s.e.saveContact = true, live.AppendState(nil), true
	at.Secret = s.env.Seal.Seal(nil, live.AppendSecret(nil), s.e.id.Append([]byte{'h'}))
	s.handle(Tick{})
	s.cache = useCache(newPool(t), s.e.shard)
	return s
}

// sender returns a function that sends values from sleep, and fails unless that is confirmed.
func (s *sleeper) sender(nodes ...lwm2m.Node) func() {
	pack, err := senml.AppendCBOR(nil, lwm2m.Path{}, nodes, "")
	if err != nil {
		s.t.Fatal(err)
	}
	request, shard, id, path := s.post("dp", lwm2m.FormatSenMLCBOR, pack), s.e.shard, s.e.id, s.e.at.Path
	var plain []byte
	return func() {
		s.mid++
		request.MessageID, s.now = s.mid, s.now.Add(time.Hour/4)
		plain, _ = request.Append(plain[:0])
		s.buffer = s.device.cipher.Seal(s.buffer[:0], dtlsrec.TypeApplicationData, session.Epoch, s.device.next, nil, plain)
		s.device.next++
		s.datagram.TakeSealed(path, s.buffer)
		if s.e, err = LoadFrom(shard, id); err != nil {
			s.t.Fatal(err)
		}
		s.fx.Reset()
		s.e.Handle(s.now, &s.datagram, &s.fx)
		if n := s.fx.Notices; len(n) != 1 || n[0].Kind != Sent || len(s.fx.Sends) != 1 {
			s.t.Fatalf("notices %v, and %d datagrams", n, len(s.fx.Sends))
		}
		_ = s.fx.Batch.Each(s.store.apply)
		s.cache.Committed(&s.fx.Batch)
		s.fx.Committed()
		s.cache.SetTemplate(id, s.e.Template())
	}
}

func temperature(resource uint16, degrees float64) lwm2m.Node {
	return lwm2m.Node{Path: lwm2m.NewPath(3303, 0, resource), Value: lwm2m.Float(degrees)}
}

// commonSends must be cheap, also from sleep.
var commonSends = map[string][]lwm2m.Node{
	"calm":      {temperature(5700, 20.5)},
	"alarm":     {temperature(5700, 40.5)},
	"undefined": {temperature(1, 20.5), temperature(2, 20.5)},
	"values":    {temperature(5601, 1), temperature(5602, 2), temperature(5603, 3), temperature(5700, 4)},
}

func TestCommonSendsReadNothing(t *testing.T) {
	for name, nodes := range commonSends {
		s := newSleeper(t, measured+","+hotAlarm)
		s.e.shard.Log.Want("", changelog.Operations)
		send := s.sender(nodes...)
		send()
		s.store.reads = 0
		send()
		if send(); s.store.reads != 0 {
			t.Errorf("%s: %d reads", name, s.store.reads)
		}
		alarms, _ := s.place().Alarms()
		if want := map[string]int{"alarm": 1, "undefined": 2}[name]; len(alarms) != want || want > 0 && alarms[0].Count != 3 {
			t.Errorf("%s: alarms %v", name, alarms)
		}
	}
}

func TestSendsWithTimesReadOnce(t *testing.T) {
	s := newSleeper(t, measured)
	for n := range 4 {
		reading := temperature(5700, float64(n))
		reading.At, s.store.reads = lwm2m.Stamp(s.now.UnixNano()), 0
		if s.sender(reading)(); n >= 2 && s.store.reads != 0 {
			t.Errorf("Send %d: %d reads", n, s.store.reads)
		}
	}
}

func BenchmarkSendFromSleep(b *testing.B) {
	for name, nodes := range commonSends {
		b.Run(name, func(b *testing.B) {
			send := newSleeper(b, measured+","+hotAlarm).sender(nodes...)
			b.ReportAllocs()
			for b.Loop() {
				send()
			}
		})
	}
}
