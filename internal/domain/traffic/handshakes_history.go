package traffic

import (
	"cmp"
	"time"

	"dormouse/codec/exchange"
	"dormouse/internal/domain/checkin"
)

const (
	// MaxWakeUps is the number of recent wake-ups that a HandshakeHistory covers.
	MaxWakeUps = 16
	// MinEvidence is the number of wake-ups that must have had a full handshake before a device is said to make them
	// too often. A new device that is restarted a few times during its installation stays below this number.
	MinEvidence = 6
	// MinPatience is the shortest time after which a device gives up a DTLS handshake: the initial retransmission
	// timeout of RFC 6347. A handshake that took less counts as having begun when it ended.
	MinPatience = time.Second

	// maxPerWakeUp limits the count of each kind of handshake in one wake-up, which is stored in four bits.
	maxPerWakeUp = 15
	// usualAwakeTime is how long a wake-up is assumed to last if nothing else is known.
	usualAwakeTime = exchange.MaxTransmitWait
	// activityPerWakeUp is the period of uninterrupted activity that counts as one wake-up. Without this rule, a device
	// that no longer sleeps would be judged by its old handshakes forever.
	activityPerWakeUp = 30 * time.Minute
)

// wakeUp holds the numbers of handshakes in one wake-up.
type wakeUp struct{ full, resumed uint8 }

// HandshakeHistory holds the handshakes of a device's recent wake-ups. The zero value is the history of a device that has made
// no handshake.
type HandshakeHistory struct {
	began           time.Time          // the first handshake of wakeUps[0]
	newestBegun     time.Time          // when the device began its newest handshake
	wakeUps         [MaxWakeUps]wakeUp // newest first
	length          uint8              // the number of valid entries in wakeUps
	hasConnectionID bool
	proof           string // of the newest handshake; see CompletedHandshake.Proof
}

// CompletedHandshake describes a completed handshake.
type CompletedHandshake struct {
	At              time.Time // when it ended
	Begun           time.Time // zero if that is not known
	IsResumed       bool
	HasConnectionID bool
	Proof           []byte // identifies the device's certificate or raw public key; empty with a pre-shared key
}

// Activity is what a device's contact record says about its messages.
type Activity struct {
	Beats       checkin.Beats
	LastContact time.Time
}

// Add records a handshake. The argument before is the device's activity before that handshake. Handshakes within
// awakeTime of the first one belong to the same wake-up; pass 0 for a device that always listens.
func (h *HandshakeHistory) Add(handshake CompletedHandshake, before Activity, awakeTime time.Duration) {
	if awakeTime == 0 {
		awakeTime = usualAwakeTime
	}
	if h.length == 0 || handshake.At.Sub(h.began).Abs() > awakeTime {
		h.addWakeUps(h.estimateWakeUps(before) + 1)
		h.began = handshake.At
	}
	count := &h.wakeUps[0].full
	if handshake.IsResumed {
		count = &h.wakeUps[0].resumed
	}
	*count = min(*count+1, maxPerWakeUp)
	h.hasConnectionID = handshake.HasConnectionID
	h.newestBegun = cmp.Or(handshake.Begun, handshake.At)
	h.proof = string(handshake.Proof)
}

// Proof returns the proof of the newest handshake, which may be empty. It tells which certificate a device uses even after
// the device has closed its session.
func (h *HandshakeHistory) Proof() []byte { return []byte(h.proof) }

// SetProof replaces the proof without counting a handshake, and reports whether the proof has changed.
func (h *HandshakeHistory) SetProof(proof []byte) (hasChanged bool) {
	hasChanged = h.proof != string(proof)
	h.proof = string(proof)
	return hasChanged
}

// HasHandshakes reports whether a handshake has been recorded. A history without one may still hold a proof.
func (h *HandshakeHistory) HasHandshakes() bool { return h.length > 0 }

// FirstHandshake returns when the device's first handshake ended. From the device's second wake-up on, that is no longer
// known, and the result is the zero time.
func (h *HandshakeHistory) FirstHandshake() time.Time {
	if h.length != 1 {
		return time.Time{}
	}
	return h.began
}

// NewestBegun returns when the device began its newest handshake, or the zero time for an empty history.
func (h *HandshakeHistory) NewestBegun() time.Time { return h.newestBegun }

// addWakeUps adds n wake-ups without a handshake, and forgets the oldest ones that no longer fit.
func (h *HandshakeHistory) addWakeUps(n int) {
	n = min(n, MaxWakeUps)
	copy(h.wakeUps[n:], h.wakeUps[:])
	clear(h.wakeUps[:n])
	h.length = min(h.length+uint8(n), MaxWakeUps)
}

// estimateWakeUps returns the number of wake-ups that have followed the newest recorded one, up to MaxWakeUps.
func (h *HandshakeHistory) estimateWakeUps(a Activity) int {
	if h.length == 0 || !a.LastContact.After(h.began) {
		return 0
	}
	checkIn := a.Beats.LastCheckIn(a.LastContact)
	if checkIn.Before(h.began) {
		checkIn = h.began
	}
	var n int64
	elapsed := checkIn.Sub(h.began)
	if interval, _ := a.Beats.Usual(); interval > 0 {
		n = int64(elapsed.Round(interval) / interval)
	}
	if elapsed > usualAwakeTime { // the last check-in is certain, whatever the usual interval suggests
		n = max(n, 1)
	}
	n += int64(a.LastContact.Sub(checkIn) / activityPerWakeUp)
	return int(min(n, MaxWakeUps))
}

// HasConnectionID reports whether the newest handshake has agreed on a DTLS Connection ID.
func (h *HandshakeHistory) HasConnectionID() bool { return h.hasConnectionID }

// HandshakeCounts summarizes a device's recent wake-ups.
type HandshakeCounts struct {
	WakeUps         int // at most MaxWakeUps, including the estimated ones
	WakeUpsWithFull int // those that had at least one full handshake
	Full, Resumed   int // the handshakes in all of these wake-ups
}

// Count summarizes the history together with the wake-ups that have followed it, which it estimates from a.
func (h HandshakeHistory) Count(a Activity) HandshakeCounts {
	h.addWakeUps(h.estimateWakeUps(a))
	c := HandshakeCounts{WakeUps: int(h.length)}
	for _, w := range h.wakeUps[:h.length] {
		c.Full += int(w.full)
		c.Resumed += int(w.resumed)
		if w.full > 0 {
			c.WakeUpsWithFull++
		}
	}
	return c
}

// IsMostlyFull reports whether more than half of the wake-ups, and at least MinEvidence of them, had a full handshake.
// Further wake-ups without a handshake can only change the result from true to false.
func (c HandshakeCounts) IsMostlyFull() bool {
	return c.WakeUpsWithFull >= MinEvidence && 2*c.WakeUpsWithFull > c.WakeUps
}
