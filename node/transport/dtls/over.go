package dtls

import (
	"errors"
	"time"

	"dormouse/internal/domain/traffic"
)

// keep makes r one whose last flight is kept, and nothing else. mu is held.
func (f *Front) keep(r *running, now time.Time) {
	r.stage, r.since, r.heard = finished, now, now
	r.endpoint = r.credential.Endpoint
	r.traffic = traffic.Counts{}
	r.identity, r.subject, r.credential, r.hellos, r.flight = nil, "", Credential{}, nil, nil
	r.abbreviated = nil
	f.finals = append(f.finals, r)
	f.trim()
}

// trim takes those off the beginning of finals that are forgotten, or too many.
// mu is held.
func (f *Front) trim() {
	for len(f.finals) > 0 && (f.finals[0].dropped || len(f.finals) > f.o.MaxFinal) {
		f.drop(f.finals[0])
		f.finals[0] = nil
		f.finals = f.finals[1:]
	}
	if len(f.finals) == 0 {
		f.finals = nil
	}
}

// drop forgets r. mu is held.
func (f *Front) drop(r *running) {
	if r.dropped {
		return
	}
	r.dropped = true
	f.takeEarlyLocked(r)
	r.timer.Stop()
	if r.repeater != nil {
		r.repeater.Stop()
	}
	if r.holder != nil {
		r.holder.Stop()
	}
	r.last, r.hello = nil, nil // it may wait in finals for long
	if f.handshakes[r.path] == r {
		delete(f.handshakes, r.path)
		f.count.Store(int64(len(f.handshakes)))
	}
}

// giveUp ends a handshake at any stage; nil if it was finished or is over. mu is
// held.
func (f *Front) giveUp(r *running, kind Failure, err error) *Failed {
	if r.dropped {
		return nil
	}
	f.drop(r)
	if r.stage == finished {
		return nil
	}
	now := time.Now()
	if kind.countsAgainstPrefix() {
		f.admission.fail(r.prefix, now)
	}
	f.admission.end(r.prefix, now)
	return &Failed{Path: r.path, Kind: kind, Identity: r.identity, Endpoint: r.credential.Endpoint, Serial: r.credential.Serial, Err: err, Subject: r.subject,
		IsResumed: r.isAbbreviated}
}

// fail ends a handshake without success. Whoever gave the handshake up has told
// of it.
func (f *Front) fail(r *running, err error) {
	f.mu.Lock()
	if r.stage >= committing { // an alert came too late
		f.mu.Unlock()
		return
	}
	v, _ := findVerdict(verdicts, err)
	failed := f.giveUp(r, v.kind, err)
	if failed == nil {
		f.mu.Unlock()
		return
	}
	var alert []byte
	if v.alert != 0 {
		alert = r.alert(v.alert)
	}
	f.mu.Unlock()
	if errors.Is(err, errNoOffer) {
		f.o.Events.refused(r.path, NoSuite)
	} else {
		f.o.Events.failed(*failed) // before the client tries again
	}
	if alert != nil {
		f.o.Send(r.path, alert)
	}
}

// expire ends a handshake that takes too long, and the keeping of a last flight.
func (f *Front) expire(r *running) {
	f.mu.Lock()
	if left := min(time.Until(r.heard.Add(f.o.Timeout)), time.Until(r.since.Add(maxDuration))); left > 0 && !r.dropped {
		r.timer.Reset(left)
		f.mu.Unlock()
		return
	}
	failed := f.giveUp(r, TimedOut, errTimedOut)
	f.trim()
	f.mu.Unlock()
	if failed != nil {
		f.o.Events.failed(*failed)
	}
}
