package exchange

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"dormouse/codec/coap"
)

// senderHabits describes how a client sends a body in blocks.
type senderHabits struct {
	szx          uint8
	keepsToken   bool
	ignoresSizes bool // it does not use a smaller block size when it is asked to
}

// bodySender sends one body of three blocks in the initial size.
type bodySender struct {
	senderHabits
	body   string
	offset int
}

// newBodySender returns the sender of the body with the given name. Body D has the same first block as body A.
func newBodySender(name byte, habits senderHabits) *bodySender {
	size, first := 16<<habits.szx, string(name)
	if name == 'D' {
		first = "A"
	}
	return &bodySender{senderHabits: habits, body: strings.Repeat(first, size) + strings.Repeat(string(name), 2*size)}
}

// sendBlock sends the next block, and returns the code of the response.
func (s *bodySender) sendBlock(t *testing.T, to *GuardedUpload, now time.Time, token int) coap.Code {
	t.Helper()
	end := s.offset + 16<<s.szx
	m := &coap.Message{Code: coap.POST, Token: []byte{s.body[len(s.body)-1], byte(token)}, Payload: []byte(s.body[s.offset:end])}
	if s.keepsToken {
		m.Token = m.Token[:1]
	}
	m.AddBlock(coap.OptBlock1, coap.Block{Num: uint32(s.offset / (16 << s.szx)), More: end < len(s.body), SZX: s.szx})
	body, done, a := to.Handle(now, m, 1<<12)
	if done {
		if string(body) != s.body {
			t.Errorf("the body %s is completed as %s", s.body, body)
		}
		return coap.Changed
	}
	if wanted, found, _ := (&coap.Message{Options: a.Options}).Block(coap.OptBlock1); found && !s.ignoresSizes {
		s.szx = wanted.SZX
	}
	s.offset = end
	return a.Code
}

// In a script, A begins the body A, a sends its next block, and a* sends all its remaining blocks.
func TestGuardedUpload(t *testing.T) {
	usual, deaf := senderHabits{szx: 3}, senderHabits{szx: 3, ignoresSizes: true}
	for _, c := range []struct {
		script string
		habits senderHabits
		want   string // the completed bodies
	}{
		{"A a* B b*", usual, "ab"},
		{"A B a* b*", usual, "b"},
		{"A B b a* b*", usual, "b"},
		{"A B C a* b* c*", usual, "c"},
		{"A B a C b* c*", usual, "c"},
		{"A a D d a* d*", usual, ""},
		{"A B b*", usual, "b"},
		{"A a A a*", usual, "a"},
		{"A B restart a* b*", usual, "b"},
		{"A restart a*", usual, "a"},
		{"A B a* b*", deaf, ""},
		{"A B b* a*", deaf, ""},
		{"A B b* B b*", deaf, "b"},
		{"A B b* C c*", deaf, "c"},
		{"A a A a*", deaf, "a"},
		{"A wait B b*", deaf, "b"},
		{"A restart B b*", deaf, "b"},
		{"A B b*", senderHabits{szx: 3, ignoresSizes: true, keepsToken: true}, "b"},
		{"A B a* b*", senderHabits{}, ""},
		{"A B b* C c*", senderHabits{}, "c"},
	} {
		t.Run(c.script, func(t *testing.T) {
			var upload GuardedUpload
			now, got, senders, token := time.Unix(1e9, 0), "", map[byte]*bodySender{}, 0
			for step := range strings.FieldsSeq(c.script) {
				switch name := step[0] &^ ' '; {
				case step == "wait":
					now = now.Add(MaxTransmitWait)
				case step == "restart":
					upload.Abandon()
				default:
					if name == step[0] {
						senders[name] = newBodySender(name, c.habits)
					}
					code := coap.Continue
					for isFirst := true; code == coap.Continue && (isFirst || len(step) > 1); isFirst = false {
						token++
						code = senders[name].sendBlock(t, &upload, now, token)
					}
					if code == coap.Changed {
						got += step[:1]
					}
				}
			}
			if got != c.want {
				t.Errorf("%+v: the bodies %q are completed, want %q", c.habits, got, c.want)
			}
		})
	}
}

// Like Anjay, the client queues each block behind those of its other bodies, and begins new bodies at any time.
func TestGuardedUploadJoinsNoInterleavedBodies(t *testing.T) {
	completed := 0
	for seed := range uint64(500) {
		random := rand.New(rand.NewPCG(seed, 0))
		var upload GuardedUpload
		var queue []*bodySender
		for token := range 150 {
			if len(queue) == 0 || len(queue) < 4 && random.IntN(6) == 0 {
				queue = append(queue, newBodySender('E'+byte(token%50), senderHabits{szx: 4}))
			}
			switch queue[0].sendBlock(t, &upload, time.Unix(1e9, 0), token) {
			case coap.Continue:
				queue = append(queue, queue[0])
			case coap.Changed:
				completed++
			}
			queue = queue[1:]
		}
		if t.Failed() {
			t.Fatal("seed", seed)
		}
	}
	if completed == 0 {
		t.Error("no body was completed")
	}
}
