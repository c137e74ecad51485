package coaptcp

import (
	"bytes"
	"context"
	"crypto/tls"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/wire"
	"dormouse/node/service/pki/pkitest"
)

var (
	errUntrusted = &Rejection{Why: "untrusted", Alert: dtlsrec.BadCertificate}
	errLater     = &Rejection{Why: "later"}
)

func tlsCertificate(p *pkitest.Pair) tls.Certificate {
	return tls.Certificate{Certificate: [][]byte{p.Raw}, PrivateKey: p.Key}
}

// serveTLS gives the server a certificate, and lets decide accept or reject each client.
func (s *serverRig) serveTLS(decide func() error) {
	own := tlsCertificate(pkitest.NewCA("server", nil))
	s.o.Certificate = func(wire.ReturnPath, string) (*tls.Certificate, error) { return &own, nil }
	s.o.Establish = func(context.Context, Handshake) (string, error) {
		if err := decide(); err != nil {
			return "", err
		}
		return "meter", nil
	}
}

func newTLSClient(socket net.Conn, version uint16, certificate tls.Certificate) *tls.Conn {
	return tls.Client(socket, &tls.Config{MaxVersion: version, Certificates: []tls.Certificate{certificate}, InsecureSkipVerify: true})
}

func (s *serverRig) connectTLS(version uint16, certificate tls.Certificate) (*tls.Conn, error) {
	client := newTLSClient(s.connect(wire.SecureListener), version, certificate)
	return client, client.Handshake()
}

func TestHowATLSClientLearnsOfItsRejection(t *testing.T) {
	for name, c := range map[string]struct {
		version      uint16
		rejection    error
		alert, abort string
	}{
		"TLS 1.2, accepted":    {tls.VersionTLS12, nil, "", ""},
		"TLS 1.2, untrusted":   {tls.VersionTLS12, errUntrusted, "bad certificate", ""},
		"TLS 1.2, unavailable": {tls.VersionTLS12, errLater, "", "later"},
		"TLS 1.3, accepted":    {tls.VersionTLS13, nil, "", ""},
		"TLS 1.3, untrusted":   {tls.VersionTLS13, errUntrusted, "", "untrusted"},
	} {
		t.Run(name, func(t *testing.T) {
			withServer(t, 1, func(t *testing.T, s *serverRig) {
				s.serveTLS(func() error { return c.rejection })
				client, err := s.connectTLS(c.version, tlsCertificate(pkitest.NewCA("meter", nil)))
				defer client.NetConn().Close()
				if (err != nil) != (c.alert != "") || err != nil && !strings.Contains(err.Error(), c.alert) {
					t.Fatalf("the handshake ended with %v, want the alert %q", err, c.alert)
				}
				if err == nil {
					expect(t, client, coap.CSM)
				}
				if c.abort != "" && !strings.Contains(expect(t, client, coap.Abort), c.abort) {
					t.Errorf("the Abort does not say %q", c.abort)
				}
				if isCounted := s.Rejected() == 1; isCounted != (c.rejection != nil) || len(s.faults) > 0 {
					t.Errorf("%d rejections and %d faults were counted", s.Rejected(), len(s.faults))
				}
			})
		})
	}
}

// sendBuffer lets Write return before the server has read everything, as a TCP socket does. Without it, a client
// cannot read an alert that the server sends in the middle of the client's flight.
type sendBuffer struct{ net.Conn }

func (s sendBuffer) Write(b []byte) (int, error) {
	flight := bytes.Clone(b)
	go func() { _, _ = s.Conn.Write(flight) }() // a TLS client waits for a response between its flights
	return len(b), nil
}

func TestAClientWithoutTheKeyOfItsCertificateIsNotAuthenticated(t *testing.T) {
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		withServer(t, 1, func(t *testing.T, s *serverRig) {
			s.serveTLS(func() error {
				t.Error("Establish was called")
				return nil
			})
			copied := tlsCertificate(pkitest.NewCA("meter", nil))
			copied.PrivateKey = pkitest.NewCA("other", nil).Key
			client := newTLSClient(sendBuffer{s.connect(wire.SecureListener)}, version, copied)
			defer client.NetConn().Close()
			err := client.Handshake()
			if err == nil {
				_, err = client.Read(make([]byte, 1))
			}
			if err == nil || !strings.Contains(err.Error(), "error decrypting message") {
				t.Errorf("%s: got %v, want the alert decrypt_error", tls.VersionName(version), err)
			}
			s.wantFault(t, BadHandshake, "invalid signature")
		})
	}
}

func TestRepeatedAbortsAreDelayed(t *testing.T) {
	withServer(t, 2, func(t *testing.T, s *serverRig) {
		var isAccepted atomic.Bool
		s.serveTLS(func() error {
			if isAccepted.Load() {
				return nil
			}
			return errLater
		})
		meter, other := tlsCertificate(pkitest.NewCA("meter", nil)), tlsCertificate(pkitest.NewCA("other", nil))
		wantDelays := func(certificate tls.Certificate, seconds ...time.Duration) {
			t.Helper()
			for i, want := range seconds {
				start := time.Now()
				client, err := s.connectTLS(tls.VersionTLS12, certificate)
				if err != nil || time.Since(start) > 0 {
					t.Fatalf("the handshake took %s: %v", time.Since(start), err)
				}
				if expect(t, client, coap.CSM); !isAccepted.Load() {
					expect(t, client, coap.Abort)
				}
				_ = client.NetConn().Close()
				if got := time.Since(start); got != want*time.Second {
					t.Errorf("attempt %d took %s, want %s", i+1, got, want*time.Second)
				}
			}
		}
		wantDelays(meter, 0, 0, 0, 1, 2, 4, 8, 16, 30, 30, 30, 30, 30, 30, 30, 30, 30, 30)
		wantDelays(other, 0)
		<-time.After(2 * penaltyPeriod)
		wantDelays(meter, 0, 0, 0, 1)
		isAccepted.Store(true)
		wantDelays(meter, 0)
		isAccepted.Store(false)
		wantDelays(meter, 0, 0, 0, 1)
	})
}

func TestAClientThatGivesUpFreesItsPlaceAtOnce(t *testing.T) {
	withServer(t, 1, func(t *testing.T, s *serverRig) {
		s.serveTLS(func() error { return errUntrusted })
		meter := pkitest.NewCA("meter", nil)
		for range freeRejections {
			s.penalties.noteRejection(time.Now(), hashCertificate(meter.Raw))
		}
		client, err := s.connectTLS(tls.VersionTLS13, tlsCertificate(meter))
		if synctest.Wait(); err != nil || s.Connections() != 1 {
			t.Fatalf("%d connections wait for their Abort: %v", s.Connections(), err)
		}
		_ = client.NetConn().Close()
		if synctest.Wait(); s.Connections() != 0 {
			t.Error("the closed connection still takes up a place")
		}
	})
}

func TestASlowDecisionDoesNotStallTheHandshake(t *testing.T) {
	withServer(t, 1, func(t *testing.T, s *serverRig) {
		s.serveTLS(func() error {
			<-time.After(handshakeTimeout / 2)
			return errUntrusted
		})
		start := time.Now()
		client, err := s.connectTLS(tls.VersionTLS12, tlsCertificate(pkitest.NewCA("meter", nil)))
		defer client.NetConn().Close()
		if took := time.Since(start); err != nil || took != maxHold {
			t.Fatalf("the handshake took %s, want %s: %v", took, maxHold, err)
		}
		expect(t, client, coap.CSM)
		expect(t, client, coap.Abort)
	})
}

func TestOnlyARejectedTLSClientGivesWayToANewConnection(t *testing.T) {
	withServer(t, 1, func(t *testing.T, s *serverRig) {
		decision := make(chan error)
		s.serveTLS(func() error { return <-decision })
		meter := pkitest.NewCA("meter", nil)
		for range freeRejections {
			s.penalties.noteRejection(time.Now(), hashCertificate(meter.Raw))
		}
		client, err := s.connectTLS(tls.VersionTLS13, tlsCertificate(meter))
		if err != nil {
			t.Fatal(err)
		}
		defer client.NetConn().Close()
		<-time.After(2 * evictAfter)
		s.connect(wire.SecureListener)
		s.wantFault(t, TooManyConnections, "limit")

		decision <- errUntrusted
		synctest.Wait() // its Abort is now being delayed
		s.connectAs(t, "other")
	})
}

func TestPenaltiesRememberALimitedNumberOfCertificates(t *testing.T) {
	var p penalties
	now := time.Now()
	for i := range maxPenalized {
		if delay := p.noteRejection(now, certificateHash{byte(i), byte(i >> 8)}); delay != 0 {
			t.Fatalf("the first rejection of certificate %d is delayed by %s", i, delay)
		}
	}
	if delay := p.noteRejection(now, certificateHash{7: 1}); delay != maxPenalty || len(p.current) != maxPenalized {
		t.Errorf("beyond the limit, the delay is %s and %d certificates are remembered", delay, len(p.current))
	}
}
