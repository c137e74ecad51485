package dtls

import (
	"bytes"
	"fmt"
	"slices"
	"testing"
	"time"

	"dormouse/codec/dtlsrec"
	"dormouse/internal/testkit/seedtest"
)

// withAndWithoutCID runs a scenario for a client that has received the server's flight of an abbreviated handshake. The
// scenario gets the client's ChangeCipherSpec and Finished.
func withAndWithoutCID(t *testing.T, scenario func(t *testing.T, c *resumer, flight [][]byte)) {
	for _, hasCID := range []bool{false, true} {
		t.Run(fmt.Sprint("cid=", hasCID), func(t *testing.T) {
			withResumingServer(t, func(t *testing.T, v *resumingServer) {
				c := v.returningClient(t, "psk", hasCID)
				scenario(t, c, c.respond(c.greet()))
				if v.front.Close(); v.front.earlyBytes != 0 {
					t.Errorf("%d bytes of early data are still counted", v.front.earlyBytes)
				}
			})
		})
	}
}

func TestEarlyDataSurvivesALostFinished(t *testing.T) {
	withAndWithoutCID(t, func(t *testing.T, c *resumer, _ [][]byte) {
		one, two := c.data("one"), c.data("two")
		responses := c.send(one, two, one)
		if len(c.decrypt(dtlsrec.TypeHandshake, responses)) != 1 || len(c.v.attempts) != 0 {
			t.Fatalf("%d commits, and the responses % x are not one repetition of the flight", len(c.v.attempts), responses)
		}
		c.wantEchoes(responses)
		finishedAgain := c.record(dtlsrec.TypeHandshake, 1, c.transcript[len(c.transcript)-24:])
		c.wantEchoes(c.send(finishedAgain), "ONE", "TWO")
		c.wantEchoes(c.send(one, two))
		c.wantOneSession()
	})
}

func TestEarlyDataInTheDatagramOfTheFinished(t *testing.T) {
	withAndWithoutCID(t, func(_ *testing.T, c *resumer, flight [][]byte) {
		c.wantEchoes(c.send(slices.Concat(flight[0], flight[1], c.data("one"))), "ONE")
		c.wantEchoes(c.send(slices.Concat(flight[0], flight[1], c.data("two"))), "TWO")
		c.wantOneSession()
	})
}

func TestEarlyDataIsLimitedForEachHandshake(t *testing.T) {
	withAndWithoutCID(t, func(_ *testing.T, c *resumer, flight [][]byte) {
		var want []string
		for i := range maxEarlyRecords + 3 {
			record := c.data(fmt.Sprint(i))
			c.send(flipLastBit(bytes.Clone(record)), record, record) // a forgery and a copy take no room
			want = append(want, fmt.Sprint(i))
		}
		c.wantEchoes(c.send(flight...), want[:maxEarlyRecords]...)
	})
}

func TestEarlyDataIsLimitedForTheNode(t *testing.T) {
	withAndWithoutCID(t, func(_ *testing.T, c *resumer, flight [][]byte) {
		one := c.data("one")
		ofOthers := maxEarlyBytes - len(one)
		c.v.front.earlyBytes += ofOthers
		c.send(one, c.data("two"))
		c.wantEchoes(c.send(flight...), "ONE")
		c.v.front.earlyBytes -= ofOthers
	})
}

func TestFlightIsRepeatedUntilTheHandshakeTimesOut(t *testing.T) {
	withAndWithoutCID(t, func(t *testing.T, c *resumer, _ [][]byte) {
		c.send(c.data("never delivered"))
		c.v.pass(maxDuration)
		responses := c.send()
		if got := len(c.decrypt(dtlsrec.TypeHandshake, responses)); got != maxOwnRepeats || c.v.front.earlyBytes != 0 {
			t.Errorf("%d repetitions, %d bytes held", got, c.v.front.earlyBytes)
		}
		if c.wantEchoes(responses); len(c.v.attempts) != 0 || c.v.front.HalfOpen() != 0 {
			t.Errorf("%d commits, %d handshakes", len(c.v.attempts), c.v.front.HalfOpen())
		}
	})
}

func TestTransientCommitOfAResumedSessionIsRepeated(t *testing.T) {
	withAndWithoutCID(t, func(t *testing.T, c *resumer, flight [][]byte) {
		c.v.commitErrors = []error{errPassing, errPassing}
		if responses := c.send(flight[0], flight[1], c.data("one"), flight[1]); len(responses) != 0 || len(c.v.attempts) != 1 {
			t.Fatalf("responses % x, %d commits", responses, len(c.v.attempts))
		}
		c.v.pass(2 * commitRetryPause)
		c.wantEchoes(c.send(), "ONE")
		c.v.pass(maxDuration)
		if c.wantOneSession(); len(c.v.attempts) != 3 || len(c.v.failed) != 0 {
			t.Errorf("%d commits, failures %+v", len(c.v.attempts), c.v.failed)
		}
	})
}

func TestRejectedCommitOfAResumedSessionGetsAnEncryptedAlert(t *testing.T) {
	withAndWithoutCID(t, func(t *testing.T, c *resumer, flight [][]byte) {
		v := c.v
		v.commitErrors = []error{errLasting}
		c.send(c.data("never delivered"))
		c.wantEncryptedAlert(c.send(flight...), dtlsrec.HandshakeFailure)
		c.send(flight...)
		v.pass(maxDuration)
		if len(v.attempts) != 1 || len(v.failed) != 1 || v.failed[0].Kind != NotCommitted || len(c.send()) != 0 ||
			!slices.Equal(v.results, []ResumptionResult{SessionRefused}) {
			t.Errorf("%d commits, failures %+v, results %v", len(v.attempts), v.failed, v.results)
		}
	})
}

// The replay comes from the device's own address: at once, after the front has forgotten the handshake but still accepts
// its cookie, and after the cookie has expired.
func TestReplayedHandshakeDoesNotDisturbTheSession(t *testing.T) {
	for _, pause := range []time.Duration{0, maxTimeout + time.Second, 3 * cookieTurn} {
		withAndWithoutCID(t, func(t *testing.T, c *resumer, flight [][]byte) {
			c.send(flight...)
			c.v.pass(pause)
			responses := c.send(helloRecord(1, 1, c.hello))
			if beginsAnew := c.v.front.HalfOpen() == 1; beginsAnew != (pause == maxTimeout+time.Second) {
				t.Errorf("after %v the replay begins a handshake: %t", pause, beginsAnew)
			}
			if len(c.decrypt(dtlsrec.TypeHandshake, responses)) != 0 {
				t.Errorf("after %v the replay is answered with the keys of the session", pause)
			}
			c.wantOneSession()
			c.send(flight...)
			c.wantOneSession()
			c.v.pass(maxDuration)
			c.wantOneSession()
		})
	}
}

// The client retransmits, restarts with the same random value and sends early data, while time passes and commits fail.
// The audit of resumingServer compares the records of all handshakes. None of them may have a number that is left to a
// session with the same keys.
func TestHandshakesUseNoNonceTwice(t *testing.T) {
	random := seedtest.Rand(t)
	for range 60 {
		withResumingServer(t, func(t *testing.T, v *resumingServer) {
			c := v.returningClient(t, "psk", random.IntN(2) == 0)
			offered, master := c.offered, c.master
			var flight [][]byte
			for step := range 40 {
				switch n := random.IntN(10); {
				case step == 0 || n == 0:
					c.script.sequence, c.records, c.offered, c.master = 0, [2]uint64{}, offered, master
					c.extensions = append(appendExtension(nil, 99, byte(step)), c.extensions[min(step, 1)*5:]...)
					if random.IntN(3) == 0 {
						c.offered = nil
					}
					c.send()
					flight = c.respond(c.greet())
				case n == 1:
					for range random.IntN(maxHelloFlights + 8) {
						c.send(helloRecord(1, 1, c.hello))
					}
				case n <= 3:
					v.pass(time.Duration(random.IntN(8000)) * time.Millisecond)
				case n <= 5:
					v.mu.Lock() // a timer of the front may be about to retry a commit
					v.commitErrors = append(v.commitErrors, []error{errPassing, errLasting}[n-4])
					v.mu.Unlock()
				case n == 6:
					c.send(c.data("early"))
				default:
					c.send(flight...)
				}
			}
			starts := map[string]bool{}
			for _, e := range v.attempts {
				start := nonceOf(e.Secrets.KeyBlock, e.NextSequence/numbersPerCommit)
				if starts[start] {
					t.Fatalf("two attempts to commit a session begin near the number %d", e.NextSequence)
				}
				starts[start] = true
				for sequence := e.NextSequence; sequence < e.NextSequence+2*maxHelloFlights; sequence++ {
					if _, isUsed := v.nonces[nonceOf(e.Secrets.KeyBlock, sequence)]; isUsed {
						t.Fatalf("the handshake has used the number %d, and its session begins at %d", sequence, e.NextSequence)
					}
				}
			}
			if len(v.nonces) == 0 {
				t.Error("the audit has seen no record")
			}
		})
	}
}
