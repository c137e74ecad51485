package dtls

import (
	"net/netip"
	"time"

	"dormouse/codec/dtlsrec"
	"dormouse/codec/wire"
	"dormouse/internal/domain/traffic"
)

// stage is how far a handshake is.
type stage uint8

const (
	greeting   stage = iota // our hello is being made
	talking                 // it has left
	verifying               // the client's last flight is here
	committing              // the last flight is held
	finished                // it has left, and is kept
)

// running is a handshake from its admission until its last flight is forgotten.
// Front.mu guards all of it but path, prefix, suite and check.
type running struct {
	path   wire.ReturnPath
	prefix netip.Prefix
	suite  dtlsrec.Suite

	stage stage
	since time.Time   // when it began; once it is finished, when that was
	heard time.Time   // when the client last sent something that it waits for an answer to
	timer *time.Timer // expire

	hello  []byte         // the message that began it
	hellos *hellos        // from talking until it is finished
	flight *clientFlight  // likewise
	check  *finishedCheck // the verifier's
	last   *lastFlight    // from committing on

	isAbbreviated bool         // it resumes a session, and has neither flight, check nor last
	abbreviated   *abbreviated // from talking until it is finished
	auditedKeys   []byte       // its key block if there is an Options.Audit; it never changes

	identity   []byte
	subject    string
	credential Credential // without its key
	unopened   error      // what it means if the client's Finished cannot be opened

	sent       int         // how often the hello was answered
	ownRepeats int         // how often of these by repeater
	repeater   *time.Timer // repeatUnasked; nil while our flight is one datagram

	held      bool        // the client seems to have begun anew
	holder    *time.Timer // release; nil if it was never held
	inherited bool        // it has the turn of the handshake before it
	earlier   *hellos     // of that one, if our answer is to be the same; set before greet, which reads it

	traffic  traffic.Counts
	endpoint string // set once the handshake is finished

	next    uint64 // number of our next record in epoch 0
	commits uint64 // how often Options.Commit has been called
	cid     []byte // the client's records carry it, if there is one
	dropped bool   // not in Front.handshakes any more
}

// alert is one of ours, before the keys are in use.
func (r *running) alert(d dtlsrec.AlertDescription) []byte {
	out := plain(dtlsrec.TypeAlert, r.next, dtlsrec.Alert{Level: dtlsrec.Fatal, Description: d}.Append(nil))
	r.next++
	return out
}

// awaitsClientFlight reports whether the client has yet to show that it has received the server's first flight.
func (r *running) awaitsClientFlight() bool {
	switch {
	case r.dropped || r.stage != talking:
		return false
	case r.isAbbreviated:
		return !r.abbreviated.isProven
	}
	return !r.flight.begun
}

// numbersPerCommit separates the sequence numbers of two attempts to commit a session. An attempt that seemed to fail may
// have been stored, and its session may have sent a few records. The range also leaves room for the caller's own retries.
const numbersPerCommit = 1 << 24

// firstSequenceOfCommit counts an attempt to commit the session, and returns its Established.NextSequence. The handshake
// itself uses the numbers below reserved.
func (r *running) firstSequenceOfCommit(reserved uint64) uint64 {
	r.commits++
	return reserved + (r.commits-1)*numbersPerCommit
}
