package endpoint

import (
	"bytes"
	"strings"
	"testing"

	"dormouse/actors/session"
	"dormouse/codec/dtlsrec"
)

// handshakeWithSessionID makes a full handshake whose session can be resumed, or resumes that session. The device has no
// Connection ID.
func (c *dtlsClient) handshakeWithSessionID(isResumed bool) {
	c.world.start()
	c.sessions++
	secrets := dtlsrec.Secrets{Suite: dtlsrec.CCM8, Master: bytes.Repeat([]byte{byte(c.sessions)}, 48)}
	s, err := session.New(session.Established{Secrets: secrets, Identity: "psk-1", Sent: 1, Window: dtlsrec.FullWindow(0)})
	if err != nil {
		c.t.Fatal(err)
	}
	c.device = &secured{next: 1}
	if c.device.cipher, err = dtlsrec.NewCipher(secrets, false); err != nil {
		c.t.Fatal(err)
	}
	credentials, _, _ := c.e.credentials()
	if !isResumed {
		c.offerable = session.Resumption{
			ID: c.env.Key.NewSessionID(2, [12]byte{byte(c.sessions)}), Suite: dtlsrec.CCM8, Identity: "psk-1",
			Serial: credentials.Serial, Created: c.now,
		}
	}
	offered := c.offerable
	c.handle(&Establish{
		Session: s, Path: pathTo(c.peer), Serial: credentials.Serial, Resumption: &offered, IsResumed: isResumed, WantsToResume: true,
		Reply: func(err error) {
			if err != nil {
				c.t.Errorf("the handshake is rejected: %v", err)
			}
		},
	})
	if isResumed {
		c.offerable.Turn++
	}
}

// Anjay drops an observation whose notification meets a closed port, and then resumes its session without a Register.
func TestResumptionRenewsObservationsOnlyAfterARestart(t *testing.T) {
	const one, online, queue = "40000/0/1", "lwm2m=1.1", "lwm2m=1.1&Q"
	const notify, none, renewed = "notify " + one, "observes → end", "observes → " + one + " end"
	for _, tc := range []struct{ name, parameters, steps string }{
		{"no restart", online, strings.Repeat("wait 30m; resume; wait 5s; update; ", 3) + none + "; state → OBSERVED"},
		{"a restart", online, "restart; resume; state → QUIET; wait 2s; " + none + "; wait 2s; " + renewed + "; resume; wait 5s; " + none},
		{"a restart in queue mode", queue, "wait 30m; restart; resume; wait 4s; " + renewed + "; wait 30m; resume; wait 5s; " + none},
		{"a notification after the handshake", online, "restart; resume; " + notify + "; wait 5s; " + none},
		{"a contact before the handshake", online, "restart; wait 1s; update; resume; wait 5s; " + none},
		{"each restart", online, strings.Repeat("wait 1s; "+notify+"; restart; resume; wait 5s; "+renewed+"; ", 5) + none},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := newDTLSClient(t, observedFirst, tc.parameters)
			c.play("resumable; update; " + notify + "; observes; " + tc.steps)
		})
	}
}

func TestARenewalIsRepeatedInAResumedSession(t *testing.T) {
	c := newDTLSClient(t, observedFirst, "lwm2m=1.1")
	c.play("observes")
	if c.ignore("resumable; 20s") == 0 {
		t.Fatal("the server has not tried to renew the observation")
	}
	c.play("resume; wait 4s; observes → 40000/0/1 end; state → OBSERVED")
}
