package dtls

import (
	"bytes"
	"errors"
	"slices"
	"testing"
	"time"

	"dormouse/codec/dtlsrec"
)

// hideExtendedMaster turns the extension for the extended master secret into an unknown one.
func hideExtendedMaster(hello []byte) []byte {
	hello[bytes.LastIndex(hello, []byte{0, extExtendedMaster, 0, 0})+1] = 99
	return hello
}

func serverNameOffer(name string) []byte {
	return appendExtension(nil, extServerName, appendVector(nil, appendVector([]byte{0}, []byte(name)))...)
}

func TestResumedSessionKeepsItsCredentials(t *testing.T) {
	for _, kind := range scriptKinds {
		withResumingServer(t, func(t *testing.T, v *resumingServer) {
			c := v.returningClient(t, kind, true)
			first := v.sessions[pathOf(1)].Established
			c.connect()
			c.wantOneSession()
			e := v.committed[0]
			if !e.IsResumed || e.Endpoint != "resumed-endpoint" || e.Serial != first.Serial || e.Resumption.ID != first.Resumption.ID ||
				!bytes.Equal(e.Identity, first.Identity) || !bytes.Equal(e.Proof, first.Proof) {
				t.Errorf("%s: %+v resumes %+v", kind, e, first)
			}
			if e.LocalCID == first.LocalCID || bytes.Equal(e.Secrets.KeyBlock, first.Secrets.KeyBlock) {
				t.Errorf("%s: the Connection ID or the keys are not new", kind)
			}
			if first.OfferedSessionID || !slices.Equal(v.results, []ResumptionResult{SessionResumed}) {
				t.Errorf("%s: the first hello has offered an ID: %t; results %v", kind, first.OfferedSessionID, v.results)
			}
		})
	}
}

func TestWhichHellosResume(t *testing.T) {
	failLookup := func(err error) func(*resumer) { return func(c *resumer) { c.v.lookupErrors = []error{err} } }
	for name, tc := range map[string]struct {
		prepare func(*resumer)
		want    ResumptionResult
	}{
		"another suite":              {func(c *resumer) { c.suite = dtlsrec.GCM }, SessionMismatch},
		"a server name":              {func(c *resumer) { c.extensions = serverNameOffer("other") }, SessionMismatch},
		"extended master secret new": {func(c *resumer) { c.session().ExtendedMaster = false }, SessionMismatch},
		"never an extended master secret": {
			func(c *resumer) { c.session().ExtendedMaster, c.edit = false, hideExtendedMaster }, SessionResumed},
		"a Connection ID is new": {func(c *resumer) { c.extensions = cidOffer }, SessionResumed},
		"an unknown ID":          {func(c *resumer) { c.offered = bytes.Repeat([]byte{9}, 16) }, SessionUnknown},
		"another server's ID":    {func(c *resumer) { c.offered = slices.Repeat(c.offered, 2) }, SessionUnknown},
		"expired":                {failLookup(ErrExpiredSession), SessionExpired},
		"refused":                {failLookup(ErrRefusedSession), SessionRefused},
		"unreadable":             {failLookup(errors.New("damaged")), SessionUnknown},
	} {
		t.Run(name, func(t *testing.T) {
			withResumingServer(t, func(t *testing.T, v *resumingServer) {
				c := v.returningClient(t, "psk", false)
				tc.prepare(c)
				c.connect()
				c.wantOneSession()
				if c.isResumed != (tc.want == SessionResumed) || !slices.Equal(v.results, []ResumptionResult{tc.want}) {
					t.Errorf("resumed: %t, results %v", c.isResumed, v.results)
				}
				if e := v.committed[0]; e.OfferedSessionID == c.isResumed || !bytes.Equal(e.Resumption.ID[:], c.sessionID) {
					t.Errorf("the client has the ID %x, and the session is %+v", c.sessionID, e)
				}
			})
		})
	}
}

func TestServerNameMustStayTheSame(t *testing.T) {
	for name, resumes := range map[string]bool{"localhost": true, "LocalHost": true, "elsewhere": false} {
		withResumingServer(t, func(t *testing.T, v *resumingServer) {
			first := v.newClient(t, "certificate", false)
			first.extensions = serverNameOffer("localhost")
			first.connect()
			c := first.again()
			c.extensions = serverNameOffer(name)
			if c.connect(); c.isResumed != resumes || len(v.committed) != 2 {
				t.Errorf("%s: resumed: %t, %d sessions", name, c.isResumed, len(v.committed))
			}
		})
	}
}

// RFC 7627 section 5.3 forbids a fallback here.
func TestLostExtendedMasterSecretEndsTheHandshake(t *testing.T) {
	withResumingServer(t, func(t *testing.T, v *resumingServer) {
		c := v.returningClient(t, "psk", false)
		c.edit = hideExtendedMaster
		clear(v.sessions)
		c.wantRefusal(c.greet(), Broken, dtlsrec.HandshakeFailure)
	})
}

func TestTransientLookupWaitsForTheNextHello(t *testing.T) {
	withResumingServer(t, func(t *testing.T, v *resumingServer) {
		c := v.returningClient(t, "psk", false)
		v.lookupErrors = []error{errPassing}
		if responses := c.greet(); len(responses) != 0 || v.front.HalfOpen() != 0 {
			t.Fatalf("responses % x, %d handshakes", responses, v.front.HalfOpen())
		}
		c.send(c.respond(c.repeatHello())...)
		if c.wantOneSession(); !c.isResumed {
			t.Error("the session is not resumed")
		}
	})
}

// A max_fragment_length belongs to the session (RFC 6066 section 1.1), and a record_size_limit to each handshake (RFC
// 8449 section 4).
func TestRecordLimitOfAResumedSession(t *testing.T) {
	for _, tc := range []struct {
		offer      []byte
		want       int
		isAnswered bool
	}{
		{nil, 512, false},
		{[]byte{0, extFragmentLength, 0, 1, 1}, 512, false},
		{[]byte{0, extFragmentLength, 0, 1, 3}, 512, false},
		{[]byte{0, extRecordSizeLimit, 0, 2, 1, 0}, 256, true},
	} {
		withResumingServer(t, func(t *testing.T, v *resumingServer) {
			first := v.newClient(t, "psk", false)
			first.extensions = []byte{0, extFragmentLength, 0, 1, 1}
			first.connect()
			c := first.again()
			c.extensions = tc.offer
			c.connect()
			isAnswered := !bytes.HasSuffix(c.server[0], []byte{0, extExtendedMaster, 0, 0})
			if got := v.committed[1].RecordLimit; !c.isResumed || got != tc.want || isAnswered != tc.isAnswered {
				t.Errorf("% x: limit %d, ServerHello % x", tc.offer, got, c.server[0])
			}
		})
	}
}

func TestRateLimitChargesAFallbackInFull(t *testing.T) {
	for _, tc := range []struct {
		kind    string
		isKnown bool
		want    time.Duration
	}{{"psk", true, 1}, {"psk", false, 1}, {"certificate", true, 1}, {"certificate", false, ecdsaCost}} {
		withResumingServer(t, func(t *testing.T, v *resumingServer) {
			c := v.returningClient(t, tc.kind, false)
			if !tc.isKnown {
				clear(v.stored)
			}
			v.front.SetRate(1)
			c.greet()
			const unit = time.Second / 2 // the rate is doubled while few hellos wait
			if got := time.Until(v.front.pace.next) + paceBurst; got != tc.want*unit {
				t.Errorf("%+v: the handshake costs %v", tc, got)
			}
		})
	}
}

// Whatever a hello with a session ID contains, it alone commits nothing, and it resumes only a session that fits it.
func FuzzHelloWithSessionID(f *testing.F) {
	known := []byte{0, 0, 0, 1, 15: 0} // the first ID that a resumingServer issues
	rest := helloBody(1, nil)[36:]
	f.Add(known, rest)
	f.Add(known, helloBody(1, nil, slices.Concat(cidOffer, []byte{0, extFragmentLength, 0, 1, 2})...)[36:])
	f.Add(known, helloBody(1, nil, serverNameOffer("h")...)[36:])
	f.Add(known, rest[:12])
	f.Add(known[:15], rest)
	f.Add(make([]byte, 33), rest)
	f.Fuzz(func(t *testing.T, id, afterCookie []byte) {
		if len(id) > 255 || len(afterCookie) > 2000 {
			return
		}
		withResumingServer(t, func(t *testing.T, v *resumingServer) {
			c := v.returningClient(t, "psk", false)
			hello := func(cookie []byte) []byte {
				return slices.Concat(helloBody(1, nil)[:34], []byte{byte(len(id))}, id, []byte{byte(len(cookie))}, cookie, afterCookie)
			}
			request := c.send(helloRecord(0, 0, hello(nil)))
			if len(request) == 0 {
				return
			}
			body := hello(cookieOf(messagesOf(t, request)[0][dtlsrec.HandshakeHeaderLen:]))
			records := recordsOf(t, c.send(helloRecord(1, 1, body))...)
			offer := must(parsed(t, body))
			fits := bytes.Equal(id, known) && offer.extendedMaster && offer.ecdsa.serverName == "" &&
				containsUint16(offer.suites, uint16(dtlsrec.CCM8))
			isResumed := slices.ContainsFunc(records, isFinal)
			if isResumed && !fits || len(v.attempts) != 0 {
				t.Errorf("resumed: %t, %d commits", isResumed, len(v.attempts))
			}
		})
	})
}
