package dtls

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"testing"

	"dormouse/codec/dtlsrec"
	"dormouse/internal/testkit/suite"
)

// faultKind is what the network does to the first transmission of one of the client's messages.
type faultKind string

const (
	lost      faultKind = "lost"
	repeated  faultKind = "repeated"
	overtaken faultKind = "overtaken" // by fault.n later datagrams
	truncated faultKind = "truncated" // the datagram ends after fault.n bytes
	shortened faultKind = "shortened" // the record loses its last byte, and its header says so
	altered   faultKind = "altered"   // in byte fault.n
)

// fault concerns the first hello (message 0), the hello with the cookie (1), or a record of the client's last flight.
type fault struct {
	message int
	kind    faultKind
	n       int
}

// faultyLink carries the messages of a client, and applies one fault.
type faultyLink struct {
	*resumer
	fault
	lengths    []int // of each message
	hasStruck  bool
	delayed    []byte
	overtakers int
}

// transmit sends a message, and returns the server's responses to it.
func (l *faultyLink) transmit(index int, record []byte) (responses [][]byte) {
	if index == len(l.lengths) {
		l.lengths = append(l.lengths, len(record))
	}
	if index != l.message || l.hasStruck {
		responses = l.send(record)
		if l.overtakers++; l.overtakers == l.fault.n {
			l.deliverDelayed()
		}
		return responses
	}
	l.hasStruck, record = true, bytes.Clone(record)
	last := len(record) - 1 // the length of a signature varies
	switch l.fault.kind {
	case lost:
		return nil
	case repeated:
		defer l.send(record)
	case overtaken:
		l.delayed, l.overtakers = record, 0
		return nil
	case truncated:
		record = record[:min(l.fault.n, last)]
	case shortened:
		h, fragment, _, _ := dtlsrec.ParseHeader(record, 8)
		h.Length--
		record = append(h.Append(nil), fragment[:h.Length]...)
	case altered:
		record[min(l.fault.n, last)] ^= 1
	}
	return l.send(record)
}

func (l *faultyLink) deliverDelayed() {
	if l.delayed != nil {
		l.send(l.delayed)
		l.delayed = nil
	}
}

// exchangeHellos retransmits hellos and follows cookies as a client does. It returns the server's first flight, or nil
// after an alert. isDirect reports whether that flight is the response to the datagram that had the fault.
func (l *faultyLink) exchangeHellos() (flight [][]byte, isDirect bool) {
	l.setHello(nil)
	for range 4 {
		hadStruck := l.hasStruck
		l.records[0]++
		responses := l.transmit(min(int(l.sequence), 1), helloRecord(l.records[0]-1, l.sequence, l.hello))
		if len(responses) == 0 {
			continue
		}
		switch content := responses[0][dtlsrec.HeaderLen:]; {
		case responses[0][0] == byte(dtlsrec.TypeAlert):
			return nil, false
		case content[0] == byte(dtlsrec.ServerHello):
			return responses, l.hasStruck && !hadStruck
		case binary.BigEndian.Uint16(content[4:]) == l.sequence:
			l.followCookie(responses)
		}
	}
	l.t.Fatal("the server does not respond to the hellos")
	return nil, false
}

// play makes a handshake over the link, and checks its outcome. The client sends its Finished even if the server's
// is wrong, as an attacker would.
func (l *faultyLink) play() {
	isForged := l.fault.kind == altered || l.fault.kind == shortened
	flight, isDirect := l.exchangeHellos()
	if len(l.v.attempts) != 0 || flight == nil && !isForged {
		l.t.Fatalf("%+v: %d commits after the hellos, failures %+v", l.fault, len(l.v.attempts), l.v.failed)
	}
	if flight == nil {
		return
	}
	records := l.respond(flight)
	for i, record := range records {
		if len(l.v.attempts) != 0 {
			l.t.Fatalf("%+v: a commit before the client's Finished", l.fault)
		}
		l.transmit(2+i, record)
	}
	l.deliverDelayed()

	// The version and the number of an unencrypted record are not authenticated, and an abbreviated handshake does not
	// wait for the ChangeCipherSpec. Any other damage to the messages that the Finished covers must prevent the commit.
	isFinished := l.message == 1+len(records)
	isUnauthenticated := l.fault.kind == altered && l.fault.n >= 1 && l.fault.n <= 10 && !isFinished ||
		l.isResumed && l.message == 2
	isDamaged := (isDirect || l.message >= 2) && l.fault.kind != repeated && l.fault.kind != overtaken
	if isDamaged && !isUnauthenticated && len(l.v.attempts) != 0 {
		l.t.Fatalf("%+v: a session is committed", l.fault)
	}
	if !isDamaged && len(l.v.attempts) != 1 {
		l.t.Fatalf("%+v: %d commits without a retransmission, failures %+v", l.fault, len(l.v.attempts), l.v.failed)
	}

	l.send(records...)
	for _, e := range l.v.attempts {
		if !bytes.Equal(e.Secrets.KeyBlock, l.keyBlock) || isForged && isDirect && !isUnauthenticated {
			l.t.Fatalf("%+v: a session is committed that the client has not agreed to", l.fault)
		}
	}
	// A forged message may end the handshake, and an altered record number may hide the server's responses.
	if !isForged || len(l.v.attempts) > 0 {
		if l.wantOneSession(); l.t.Failed() {
			l.t.Fatalf("after the fault %+v", l.fault)
		}
	}
}

// faultsOf lists the faults for messages of the given lengths. It damages every byte of the headers and some of the others.
func faultsOf(lengths []int) (faults []fault) {
	headers, stride := dtlsrec.HeaderLen+dtlsrec.HandshakeHeaderLen, 7
	if testing.Short() {
		headers, stride = 0, 47
	}
	for message, length := range lengths {
		faults = append(faults, fault{message, lost, 0}, fault{message, repeated, 0}, fault{message, shortened, 0})
		for n := 1; n <= len(lengths)-message; n++ {
			faults = append(faults, fault{message, overtaken, n})
		}
		for _, n := range []int{1, dtlsrec.HeaderLen, length / 2, length - 1} {
			faults = append(faults, fault{message, truncated, n})
		}
		for n := range length {
			if n < headers || n%stride == 0 || n == length-1 {
				faults = append(faults, fault{message, altered, n})
			}
		}
	}
	return faults
}

// No fault in any of the client's messages leads to a session without a verified Finished. Loss, repetition, reordering
// and truncation all end in exactly one session once the client has retransmitted.
func TestEveryFaultInEveryClientMessage(t *testing.T) {
	suite.Integration(t)
	for _, kind := range []string{"psk", "certificate"} {
		for _, resumes := range []bool{false, true} {
			for _, hasCID := range []bool{false, true} {
				t.Run(fmt.Sprintf("%s,resumed=%t,cid=%t", kind, resumes, hasCID), func(t *testing.T) {
					play := func(f fault) (l *faultyLink) {
						withResumingServer(t, func(t *testing.T, v *resumingServer) {
							l = &faultyLink{resumer: v.newClient(t, kind, hasCID), fault: f}
							if resumes {
								l.resumer = v.returningClient(t, kind, hasCID)
							}
							l.play()
						})
						return l
					}
					clean := play(fault{message: -1})
					if clean.isResumed != resumes || (clean.cid != nil) != hasCID {
						t.Fatalf("resumed: %t, Connection ID %x", clean.isResumed, clean.cid)
					}
					for _, f := range faultsOf(clean.lengths) {
						play(f)
					}
				})
			}
		}
	}
}

// These clients have the keys, but their Finished is not the one that the handshake calls for.
func TestResumingWithAWrongFinished(t *testing.T) {
	for name, change := range map[string]func(c *resumer, right []byte) []byte{
		"altered": func(_ *resumer, right []byte) []byte { return flipLastBit(right) },
		"short":   func(c *resumer, right []byte) []byte { return message(dtlsrec.Finished, c.sequence, right[12:23]) },
		"long": func(c *resumer, right []byte) []byte {
			return message(dtlsrec.Finished, c.sequence, append(right[12:], 0))
		},
		"another number":   func(c *resumer, right []byte) []byte { return message(dtlsrec.Finished, c.sequence+1, right[12:]) },
		"another type":     func(c *resumer, right []byte) []byte { return message(dtlsrec.ClientHello, c.sequence, right[12:]) },
		"the server's own": func(c *resumer, _ []byte) []byte { return c.transcript[len(c.transcript)-48:][:24] },
	} {
		t.Run(name, func(t *testing.T) {
			withResumingServer(t, func(t *testing.T, v *resumingServer) {
				c := v.returningClient(t, "psk", false)
				records := c.respond(c.greet())
				right := bytes.Clone(c.transcript[len(c.transcript)-24:])
				c.send(plain(dtlsrec.TypeHandshake, 9, right)) // without encryption it counts for nothing
				responses := c.send(records[0], c.record(dtlsrec.TypeHandshake, 1, change(c, right)))
				c.wantEncryptedAlert(responses, dtlsrec.DecryptError)
				if c.send(records...); len(v.attempts) != 0 || len(v.failed) != 1 || v.failed[0].Kind != Broken {
					t.Errorf("%d commits, failures %+v", len(v.attempts), v.failed)
				}
			})
		})
	}
}

func TestSessionIDIsOfNoUseWithoutTheMasterSecret(t *testing.T) {
	withResumingServer(t, func(t *testing.T, v *resumingServer) {
		c := v.returningClient(t, "certificate", true)
		c.master = make([]byte, masterLen)
		responses := append(c.connect(), c.send(c.data("early"))...)
		held := v.front.earlyBytes
		if v.pass(maxDuration); len(responses) != 0 || held != 0 || len(v.attempts) != 0 {
			t.Errorf("responses % x, %d bytes held, %d commits", responses, held, len(v.attempts))
		}
		if len(v.failed) != 1 || v.failed[0].Kind != TimedOut || !v.failed[0].IsResumed {
			t.Errorf("failures %+v", v.failed)
		}
	})
}
