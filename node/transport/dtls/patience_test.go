package dtls

import (
	"testing"
	"time"

	"dormouse/codec/dtlsrec"
)

// The cookie turns bad twice: the NAT gives a new port, and then the cookie is too old.
func TestCookieTurnsBad(t *testing.T) {
	for _, kind := range scriptKinds {
		inBubble(t, withCertificates, func(t *testing.T, n *network) {
			s := newScript(t, n, kind)
			s.setHello(nil)
			s.followCookie(s.repeatHello())
			s.path, s.read = pathOf(2), 0
			s.followCookie(s.repeatHello())
			<-time.After(2 * cookieTurn)
			s.followCookie(s.repeatHello())
			if !s.finished(s.send(s.answer(s.repeatHello())...)) || s.server[0][5] != 3 {
				t.Errorf("%s: ServerHello % x, failed %+v", kind, s.server[0], n.failed)
			}
		})
	}
}

// pauses are those of a client whose first timer is 9 s (RFC 7925 section 11).
var pauses = []time.Duration{9 * time.Second, 18 * time.Second, 36 * time.Second, 72 * time.Second}

// Each of our flights is lost four times. By then the cookie is too old.
func TestSlowClient(t *testing.T) {
	for _, kind := range scriptKinds {
		inBubble(t, withCertificates, func(t *testing.T, n *network) {
			s := newScript(t, n, kind)
			answers := s.greet()
			for _, pause := range pauses {
				<-time.After(pause)
				s.send() // what we have repeated by ourselves is lost too
				answers = s.repeatHello()
			}
			records := s.answer(answers)
			answers = s.send(records...)
			for _, pause := range pauses {
				<-time.After(pause)
				answers = s.send(records...)
			}
			if !s.finished(answers) || len(n.done) != 1 {
				t.Errorf("%s: answers % x, failed %+v", kind, answers, n.failed)
			}
		})
	}
}

// A client that has got a part of our flight may wait for the rest in silence.
func TestOwnRepeats(t *testing.T) {
	for _, c := range []struct {
		kind            string
		several, answer bool
		want            int
	}{{"certificate", true, false, maxOwnRepeats}, {"certificate", true, true, 0}, {"raw key", false, false, 0}, {"psk", false, false, 0}} {
		inBubble(t, withCertificates, func(t *testing.T, n *network) {
			s := newScript(t, n, c.kind)
			flight := s.greet()
			if c.answer {
				s.send(s.answer(flight)[0])
			}
			<-time.After(maxTimeout)
			if got := len(messagesOf(t, s.send())) / len(messagesOf(t, flight)); got != c.want || (len(flight) > 1) != c.several {
				t.Errorf("%+v: a flight of %d datagrams was repeated %d times", c, len(flight), got)
			}
		})
	}
}

func TestNoHandshakeLastsForEver(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, n *network) {
		s := newScript(t, n, "psk")
		keyExchange := s.answer(s.greet())[0]
		start := time.Now()
		for n.front.HalfOpen() == 1 && time.Since(start) < time.Hour {
			<-time.After(time.Minute)
			s.send(keyExchange)
		}
		if time.Since(start) != maxDuration || n.failed[0].Kind != TimedOut {
			t.Errorf("after %v: failed %+v", time.Since(start), n.failed)
		}
	})
}

// A hello keeps its place in the queue, and its handshake, although its cookie gets too old.
func TestCookieGetsOldInTheQueue(t *testing.T) {
	inBubble(t, func(_ *network, o *Options) { o.MaxHalfOpen, o.QueueBytes = 1, 1<<20 }, func(t *testing.T, n *network) {
		first, second := newScript(t, n, "psk"), newScript(t, n, "psk")
		second.path = pathOf(2)
		records := first.answer(first.greet())
		second.greet()
		for range 3 {
			<-time.After(time.Minute)
			if first.send(records[0]); len(second.repeatHello()) != 0 {
				t.Fatal("a hello that waits was answered")
			}
		}
		first.send(records...)
		<-time.After(time.Second)
		if !second.finished(second.send(second.answer(second.send())...)) {
			t.Errorf("failed %+v, refused %v", n.failed, n.refused)
		}
	})
}

// Both records of a repeated last flight have new numbers, and those of epoch 1 stay below the session's.
func TestNumbersOfTheLastFlight(t *testing.T) {
	audited := 0
	inBubble(t, func(_ *network, o *Options) {
		o.Audit = func(_ []byte, _ uint16, sequence uint64, _ []byte) { audited++ }
	}, func(t *testing.T, n *network) {
		s := newScript(t, n, "psk")
		records := s.answer(s.greet())
		for i := range uint64(2 * finishedRecords) {
			answers := s.send(records...)
			if got := numbers(t, answers[0]); !s.finished(answers) || got[0] != 3+i || got[1] != min(i, finishedRecords-1) {
				t.Errorf("flight %d has the numbers %v", i, got)
			}
		}
		if next := n.sessions[s.path].NextSequence; next != finishedRecords || audited != finishedRecords {
			t.Errorf("the session begins at %d, and %d records were audited", next, audited)
		}
	})
}

func TestLaterVersionIsLowered(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, n *network) {
		s := newScript(t, n, "psk")
		changeBody(dtlsrec.ClientHello, func(b []byte) []byte { b[1] = 0xfc; return b })(s)
		if !s.finished(s.run()) || string(s.server[0][dtlsrec.HandshakeHeaderLen:][:2]) != "\xfe\xfd" {
			t.Errorf("the server said % x; failed %+v", s.server, n.failed)
		}
	})
}
