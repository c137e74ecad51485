package dtls

import (
	"testing"
	"time"

	"dormouse/codec/dtlsrec"
)

// inQueue runs a test with a client whose hello waits. takeTurn lets its turn come.
func inQueue(t *testing.T, kind string, test func(t *testing.T, s *script, takeTurn func())) {
	inBubble(t, func(n *network, o *Options) {
		withCertificates(n, o)
		o.MaxHalfOpen, o.QueueBytes = 1, 1<<20
	}, func(t *testing.T, n *network) {
		first, s := newScript(t, n, "psk"), newScript(t, n, kind)
		s.path = pathOf(2)
		records := first.answer(first.greet())
		s.greet()
		begin(t, n, pathOf(3)) // the queue does not run empty
		test(t, s, func() {
			first.send(records...)
			<-time.After(time.Second)
		})
	})
}

// restart returns the client after it has given up, with a first hello that it has not sent yet.
func (s *script) restart(kind string, random byte) *script {
	again := newScript(s.t, s.n, kind)
	again.path, again.read = s.path, s.read
	again.change = func(t dtlsrec.HandshakeType, body []byte) []byte {
		if t == dtlsrec.ClientHello {
			body[2] = random
		}
		return body
	}
	again.setHello(nil)
	return again
}

// The turn of the old hello comes while the new one is on its way with the cookie.
func TestRestartWhileTheHelloWaits(t *testing.T) {
	for _, kind := range scriptKinds {
		inQueue(t, kind, func(t *testing.T, old *script, takeTurn func()) {
			s := old.restart(kind, 2)
			s.followCookie(s.repeatHello())
			takeTurn()
			if !s.finished(s.send(s.answer(s.repeatHello())...)) {
				t.Errorf("%s: failed %+v", kind, s.n.failed)
			}
		})
	}
}

// Our answer crosses the new hello. The client keeps it for later, and its last flight
// overtakes its hello with the cookie.
func TestRestartCrossesOurAnswer(t *testing.T) {
	inQueue(t, "psk", func(t *testing.T, old *script, takeTurn func()) {
		takeTurn()
		stale := old.send()
		s := old.restart("psk", 2)
		s.followCookie(s.repeatHello())
		hello := helloRecord(1, s.sequence, s.hello)
		records := s.answer(stale)
		s.send(append(records, hello)...)
		if !s.finished(s.send(records...)) {
			t.Errorf("failed %+v", s.n.failed)
		}
	})
}

// Hellos without a cookie, however many, cost a client that repeats nothing only holdTime.
func TestUnverifiedHelloDisplacesNothing(t *testing.T) {
	for _, kind := range scriptKinds {
		for _, waiting := range []bool{true, false} {
			inQueue(t, kind, func(t *testing.T, s *script, takeTurn func()) {
				forge := func() {
					askCookie(t, s.n, s.path, 9)
					s.read++
				}
				if waiting {
					forge()
				}
				takeTurn()
				if waiting {
					<-time.After(holdTime)
				}
				records := s.answer(s.send())
				forge()
				answers := s.send(records...)
				<-time.After(holdTime + time.Second)
				if !s.finished(append(answers, s.send()...)) {
					t.Errorf("%s, waiting %t: failed %+v", kind, waiting, s.n.failed)
				}
			})
		}
	}
}

func TestTurnIsPassedOnOnce(t *testing.T) {
	inQueue(t, "psk", func(t *testing.T, s *script, takeTurn func()) {
		takeTurn()
		s.send()
		for i, want := range []int{1, 0} {
			s = s.restart("psk", byte(2+i))
			if got := len(s.greet()); got != want || s.n.front.HalfOpen() != 1 {
				t.Errorf("restart %d: %d answers, %d half-open", i+1, got, s.n.front.HalfOpen())
			}
		}
	})
}
