package dtls

import (
	"bytes"
	"slices"
	"time"
)

// A client that resumes a session may send data directly behind its Finished, before the session has been committed.
// The endpoint could not decrypt such records yet, and a client does not repeat a non-confirmable message. The front
// therefore holds them until the commit.

const (
	// maxEarlyRecords limits the records that one handshake holds, and maxEarlyBytes those of all handshakes together.
	// Further records are dropped, as a network might drop them.
	maxEarlyRecords = 16
	maxEarlyBytes   = 16 << 20
	// minPromptPause is the shortest time between two repetitions of the server's flight that early data causes.
	minPromptPause = time.Second
)

// holdEarlyLocked keeps a copy of a record that has decrypted under the new keys. If the client's Finished is still
// missing, it was probably lost. Clients repeat it only when the server repeats its own flight, so the result is then a
// function that does so.
func (f *Front) holdEarlyLocked(r *running, record []byte, now time.Time) (prompt func()) {
	a := r.abbreviated
	isHeld := slices.ContainsFunc(a.early, func(held []byte) bool { return bytes.Equal(held, record) })
	if !isHeld && !r.dropped && len(a.early) < maxEarlyRecords && f.earlyBytes+len(record) <= maxEarlyBytes {
		a.early = append(a.early, bytes.Clone(record))
		f.earlyBytes += len(record)
	}
	if a.isProven || r.dropped || now.Sub(a.promptedAt) < minPromptPause {
		return nil
	}
	a.promptedAt = now
	r.held = false
	datagrams := f.helloFlightLocked(r)
	return func() { f.sendAll(r, datagrams) }
}

// takeEarlyLocked removes the held records from a handshake, and returns them.
func (f *Front) takeEarlyLocked(r *running) (records [][]byte) {
	if r.abbreviated == nil {
		return nil
	}
	records = r.abbreviated.early
	r.abbreviated.early = nil
	for _, record := range records {
		f.earlyBytes -= len(record)
	}
	return records
}

// deliverEarly passes the held records to the committed session, and completes the handshake. Records that arrive
// meanwhile are still held, so that they cannot overtake the others.
func (f *Front) deliverEarly(r *running) {
	f.mu.Lock()
	for records := f.takeEarlyLocked(r); records != nil; records = f.takeEarlyLocked(r) {
		f.mu.Unlock()
		for _, record := range records {
			f.o.Deliver(r.path, record)
		}
		f.mu.Lock()
	}
	if r.dropped {
		f.mu.Unlock()
		return
	}
	now := time.Now()
	done := Done{
		Path: r.path, Endpoint: r.credential.Endpoint, Suite: r.hellos.suite, CID: r.cid != nil, Took: now.Sub(r.since),
		IsResumed: true,
	}
	f.admission.end(r.prefix, now)
	if r.repeater != nil {
		r.repeater.Stop()
	}
	f.keep(r, now) // so that a replay of the ClientHello is recognised and ignored
	f.mu.Unlock()
	f.o.Events.resumption(SessionResumed)
	f.o.Events.done(done)
}
