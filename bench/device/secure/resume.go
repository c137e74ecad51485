package secure

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/pion/dtls/v2/pkg/crypto/prf"

	"dormouse/codec/dtlsrec"
)

// This file has the abbreviated handshake that resumes a session (RFC 6347 section 4.2.4, figure 2). In it, the server
// sends its Finished first, and the client's Finished ends the handshake.

// Resumable is what a client keeps in order to resume a session. The zero value means that there is no such session.
// It has no pointers, so a large fleet gives the garbage collector no work.
type Resumable struct {
	id     [32]byte
	idLen  uint8
	master [48]byte
	suite  dtlsrec.Suite
}

func (r *Resumable) sessionID() []byte {
	if r == nil {
		return nil
	}
	return r.id[:r.idLen]
}

// Resumed reports whether the server has agreed to resume the session in Options.Resume.
func (i *Initiator) Resumed() bool { return i.resumed }

// Resumable returns the session that a completed handshake has made or resumed, for Options.Resume of the next one.
func (i *Initiator) Resumable() Resumable {
	r := Resumable{suite: dtlsrec.Suite(i.state.CipherSuiteID)}
	r.idLen = uint8(copy(r.id[:], i.sessionID))
	copy(r.master[:], i.state.MasterSecret)
	return r
}

// takeSessionID derives the new keys if the ServerHello repeats the session ID that the client has offered.
func (i *Initiator) takeSessionID(id []byte) (err error) {
	offered := i.options.Resume
	i.sessionID = bytes.Clone(id)
	if len(id) == 0 || !bytes.Equal(id, offered.sessionID()) {
		return nil
	}
	if dtlsrec.Suite(i.state.CipherSuiteID) != offered.suite {
		return errors.New("secure: the server resumed the session with a different cipher suite")
	}
	i.resumed = true
	i.state.MasterSecret = bytes.Clone(offered.master[:])
	i.link, err = newLink(i.state, nil, i.options.Memory)
	return err
}

// finishResumption gives the link the client's last flight, which answers the server's verified Finished.
func (i *Initiator) finishResumption(serverFinished []byte) error {
	i.transcript = append(i.transcript, serverFinished...)
	proof, err := prf.VerifyDataClient(i.state.MasterSecret, i.transcript, sha256.New)
	if err != nil {
		return err
	}
	flight := i.appendRecord(nil, dtlsrec.TypeChangeCipherSpec, []byte{1})
	i.link.lastFlight = i.link.seal(flight, dtlsrec.TypeHandshake, i.write(dtlsrec.Finished, proof))
	return nil
}

// LastFlight returns the datagram that ends a resumed handshake, which the caller must send before any application
// data. It returns nil after a full handshake, and once the server has sent application data.
func (l *Link) LastFlight() []byte { return l.lastFlight }

// NeedsLastFlight reports whether a datagram shows that the server is still waiting for LastFlight, because the server
// has repeated its own flight.
func (l *Link) NeedsLastFlight(datagram []byte) bool {
	if l.lastFlight == nil {
		return false
	}
	h, _, _, err := dtlsrec.ParseHeader(datagram, 0)
	return err == nil && h.Epoch == 0 && h.Type == dtlsrec.TypeHandshake
}

// Outcome is the result of HandshakeOrResume.
type Outcome struct {
	Link    *Link
	Resumed bool      // the handshake was an abbreviated one
	Session Resumable // for Options.Resume of the next handshake
}

// HandshakeOrResume is like Handshake, but offers the session in Options.Resume, and returns the session to offer
// next time. It has already sent the link's LastFlight when it returns. It ignores Options.CIDLength.
func HandshakeOrResume(ctx context.Context, send func([]byte), received <-chan []byte, o Options) (Outcome, error) {
	var random [32]byte
	rand.Read(random[:]) // never fails
	i, err := NewInitiator(o, random)
	if err != nil {
		return Outcome{}, err
	}
	link, err := i.run(ctx, send, received)
	if err != nil {
		return Outcome{}, fmt.Errorf("secure: the DTLS handshake of %q failed: %w", o.Identity, err)
	}
	if i.resumed {
		send(link.LastFlight())
	}
	return Outcome{Link: link, Resumed: i.resumed, Session: i.Resumable()}, nil
}

// run sends the flights of a handshake, and repeats each at doubling intervals until the server responds.
func (i *Initiator) run(ctx context.Context, send func([]byte), received <-chan []byte) (*Link, error) {
	firstInterval := i.options.Interval
	firstInterval = cmp.Or(firstInterval, time.Second)
	timer := time.NewTimer(0)
	defer timer.Stop()
	for interval := firstInterval; ; {
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-timer.C:
			send(i.Flight(nil))
			timer.Reset(interval)
			interval *= 2
		case datagram, isOpen := <-received:
			if !isOpen {
				return nil, net.ErrClosed
			}
			link, hasNewFlight, err := i.Handle(datagram)
			if link != nil || err != nil {
				return link, err
			}
			if hasNewFlight {
				interval = firstInterval
				timer.Reset(0)
			}
		}
	}
}
