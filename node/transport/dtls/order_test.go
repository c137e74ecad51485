package dtls

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"dormouse/codec/dtlsrec"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/seedtest"

	"github.com/pion/dtls/v2"
)

// disorders returns the list with each element left out, repeated, and swapped with each later one.
func disorders[T any](n int) map[string]func([]T) []T {
	all := map[string]func([]T) []T{}
	for i := range n {
		all[fmt.Sprint("without ", i)] = func(l []T) []T { return slices.Delete(slices.Clone(l), i, i+1) }
		all[fmt.Sprint("twice ", i)] = func(l []T) []T { return slices.Insert(slices.Clone(l), i, l[i]) }
		for j := i + 1; j < n; j++ {
			all[fmt.Sprint("swap ", i, j)] = func(l []T) []T {
				l = slices.Clone(l)
				l[i], l[j] = l[j], l[i]
				return l
			}
		}
	}
	return all
}

// countingAuthenticate is withCertificates, and counts the clients that are looked at.
func countingAuthenticate(calls *int) func(*network, *Options) {
	return func(n *network, o *Options) {
		withCertificates(n, o)
		authenticate := o.Authenticate
		o.Authenticate = func(path wire.ReturnPath, c Client) (Credential, error) {
			*calls++
			return authenticate(path, c)
		}
	}
}

// The network may repeat and swap the client's records, but the session needs each of them.
func TestNetworkDisordersTheClientsFlight(t *testing.T) {
	for _, kind := range scriptKinds {
		for name, disorder := range disorders[[]byte](len(newScript(t, nil, kind).order)) {
			calls := 0
			inBubble(t, countingAuthenticate(&calls), func(t *testing.T, n *network) {
				s := newScript(t, n, kind)
				records := s.answer(s.greet())
				sent := disorder(records)
				answers := s.send(sent...)
				if len(sent) < len(records) {
					if len(answers) != 0 || len(n.sessions) != 0 || calls != 0 {
						t.Errorf("%s, %s: answers % x, %d sessions, %d calls", kind, name, answers, len(n.sessions), calls)
					}
					answers = s.send(records...)
				}
				if !s.finished(answers) || len(n.done) != 1 {
					t.Errorf("%s, %s: answers % x, failed %+v", kind, name, answers, n.failed)
				}
			})
		}
	}
}

// A client that itself leaves out, repeats or swaps a message, and numbers, signs and hashes
// accordingly, gets no session. Exempt is what looks like the work of the network: the place
// of the ChangeCipherSpec, which has no number, and whatever follows a right Finished.
func TestClientDisordersItsFlight(t *testing.T) {
	numbered := func(order []dtlsrec.HandshakeType) []dtlsrec.HandshakeType {
		order = slices.DeleteFunc(slices.Clone(order), func(k dtlsrec.HandshakeType) bool { return k == changeCipherSpec })
		return order[:slices.Index(order, dtlsrec.Finished)+1]
	}
	for _, kind := range scriptKinds {
		right := newScript(t, nil, kind).order
		for name, disorder := range disorders[dtlsrec.HandshakeType](len(right)) {
			calls := 0
			inBubble(t, countingAuthenticate(&calls), func(t *testing.T, n *network) {
				s := newScript(t, n, kind)
				s.order = disorder(right)
				s.run()
				<-time.After(maxTimeout)
				n.quiet()
				want := slices.Equal(numbered(s.order), numbered(right)) && slices.Contains(s.order, changeCipherSpec)
				if got := len(n.sessions) > 0 || calls > 0; got != want || !want && len(n.failed) != 1 {
					t.Errorf("%s, %s: %d sessions, %d calls, failed %+v", kind, name, len(n.sessions), calls, n.failed)
				}
			})
		}
	}
}

// Without the exchange of hellos before it, a right flight is nothing: also not at a
// handshake that another hello has begun.
func TestFlightOfAnotherHandshake(t *testing.T) {
	for _, kind := range scriptKinds {
		inBubble(t, withCertificates, func(t *testing.T, n *network) {
			s := newScript(t, n, kind)
			records := s.answer(s.greet())
			other := newScript(t, n, kind)
			other.path = pathOf(2)
			other.send(records...)
			other.setHello(nil)
			other.repeatHello() // and not the hello with the cookie
			other.send(records...)
			other.greet()
			if other.send(records...); len(n.sessions) != 0 || len(n.failed) != 1 {
				t.Errorf("%s: %d sessions, failed %+v", kind, len(n.sessions), n.failed)
			}
		})
	}
}

// The network leaves out, repeats or swaps records of one of the server's flights, or repeats
// a hello. pion's client gets its session all the same.
func TestNetworkDisordersTheServersFlights(t *testing.T) {
	for flight, records := range []int{1, 5, 2} {
		for name, disorder := range disorders[[]byte](records) {
			inBubble(t, func(n *network, o *Options) {
				withCertificates(n, o)
				var held [][]byte
				o.Send = func(path wire.ReturnPath, datagram []byte) {
					out := recordsOf(t, bytes.Clone(datagram))
					first := isFinal(datagram) && flight == 2 || datagram[dtlsrec.HeaderLen] == []byte{3, 2, 0}[flight]
					if len(held) < records && (first || held != nil) {
						if held, out = append(held, out...), nil; len(held) == records {
							out = disorder(held)
						}
					}
					for _, record := range out {
						n.send(path, record)
					}
				}
				t.Cleanup(func() {
					if len(held) != records {
						t.Errorf("flight %d has %d records", flight, len(held))
					}
				})
			}, func(t *testing.T, n *network) {
				p := n.socket(pathOf(1))
				deliver := p.wrote
				p.wrote = func(b []byte) {
					if deliver(b); b[dtlsrec.HeaderLen] == byte(dtlsrec.ClientHello) && flight == 0 {
						deliver(b)
					}
				}
				conn, err := dtls.ClientWithContext(timeout(t, time.Minute), p, p.peer, certificateConfig())
				if n.quiet(); err != nil || len(n.done) != 1 {
					t.Fatalf("flight %d, %s: %v, failed %+v", flight, name, err, n.failed)
				}
				conn.Close()
			})
		}
	}
}

// Each message, the Finished too, comes in overlapping fragments, shuffled, and some twice.
func TestFragmentsInAnyOrder(t *testing.T) {
	seed := seedtest.Next(t)
	random := rand.New(rand.NewPCG(seed, 1))
	for _, kind := range scriptKinds {
		for _, size := range []int{4, 7, 11} {
			inBubble(t, withCertificates, func(t *testing.T, n *network) {
				s := newScript(t, n, kind)
				s.fragment = size
				records := s.answer(s.greet())
				if size != 7 { // else in order: the Finished is completed after the keys were made
					records = append(records, records[0], records[len(records)-1])
					random.Shuffle(len(records), func(i, j int) { records[i], records[j] = records[j], records[i] })
				}
				if answers := s.send(records...); !s.finished(answers) || n.sessions[s.path].ReceivedSequence != s.records[1]-1 {
					t.Errorf("seed %d, %s in fragments of %d: answers % x, failed %+v", seed, kind, size, answers, n.failed)
				}
			})
		}
	}
}

// Whatever fragments come, what is kept is bounded, and a whole message has the length that it says.
func FuzzClientFlight(f *testing.F) {
	piece := func(kind dtlsrec.HandshakeType, sequence uint16, offset int) []byte {
		return append(dtlsrec.Handshake{Type: kind, Length: 8, Sequence: sequence, Offset: offset, Fragment: 4}.Append(nil), "four"...)
	}
	f.Add(piece(dtlsrec.Certificate, 2, 4), append(piece(dtlsrec.Certificate, 2, 0), piece(dtlsrec.CertificateVerify, 4, 2)...))
	f.Fuzz(func(t *testing.T, first, second []byte) {
		c := newClientFlight(&hellos{client: &clientHello{sequence: 1}, suite: dtlsrec.ECDSACCM8})
		for _, record := range [][]byte{first, second, first} {
			c.addRecord(record)
		}
		for i, e := range c.expected {
			m, body, rest, err := dtlsrec.ParseHandshake(c.messages[i])
			if c.messages[i] != nil && (err != nil || !m.Whole() || m.Type != e.kind || len(rest) != 0) || max(len(body), len(c.partials[i].body)) > e.longest {
				t.Errorf("message %d is % x", i, c.messages[i])
			}
		}
	})
}
