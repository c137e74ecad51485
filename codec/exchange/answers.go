package exchange

import (
	"slices"
	"time"

	"dormouse/codec/coap"
)

// MaxAnswers bounds an Answers: a device has one or two exchanges in flight.
const MaxAnswers = 8

// Answers are the last answers to a device, kept to recognise its repetitions
// and to give each the answer it had (RFC 7252 section 4.5). Beyond MaxAnswers
// the oldest goes. The zero value is ready; a copy shares memory with the original.
// Its stored form is in stored.go.
type Answers struct {
	entries []answered // oldest first
}

// answered is one message of a device and what it was answered.
type answered struct {
	at   int64  // Unix milliseconds
	peer uint32 // Fingerprint
	mid  uint16
	con  bool

	// isCritical means that handling the message twice may do harm. It is not stored, and so is assumed for a loaded entry.
	isCritical bool

	// The encoded response, which may be empty. Most are plain acknowledgements, and fit into short.
	length uint8 // of the response in short
	short  [20]byte
	long   []byte
}

// answer may return the entry's own memory, which Remember overwrites when it moves the entries.
func (e *answered) answer() []byte {
	if e.length == 0 {
		return e.long
	}
	return e.short[:e.length:e.length]
}

// setAnswer copies the response into a new entry.
func (e *answered) setAnswer(answer []byte) {
	if len(answer) <= len(e.short) {
		e.length = uint8(copy(e.short[:], answer))
	} else {
		e.long = slices.Clone(answer)
	}
}

// live reports whether the device may still repeat the message. A time that
// lies ahead by more than that is a clock set back, and means nothing.
func (e *answered) live(now time.Time) bool {
	life := NonLifetime.Milliseconds()
	if e.con {
		life = ExchangeLifetime.Milliseconds()
	}
	age := now.UnixMilli() - e.at
	return age < life && age > -life
}

// Fingerprint tells the messages of one ID apart: a hash of the peer, 0 where there
// is one alone, and of all that the message says. A device that restarted uses its
// IDs again, and perhaps its tokens: only a message with the same 32-bit hash
// counts as a repetition.
func Fingerprint(peer uint32, m *coap.Message) uint32 {
	h := fingerprint(2166136261).number(peer).number(uint32(m.Type)<<8 | uint32(m.Code)).bytes(m.Token)
	for i := range m.Options {
		h = h.number(uint32(m.Options[i].ID)).bytes(m.Options[i].Value)
	}
	return uint32(h.bytes(m.Payload))
}

// fingerprint is a sum of FNV-1a: it is stored, so it is the same after a restart.
type fingerprint uint32

func (h fingerprint) number(n uint32) fingerprint {
	for shift := 0; shift < 32; shift += 8 {
		h = (h ^ fingerprint(byte(n>>shift))) * 16777619
	}
	return h
}

func (h fingerprint) bytes(b []byte) fingerprint {
	for _, c := range b {
		h = (h ^ fingerprint(c)) * 16777619
	}
	return h.number(uint32(len(b)))
}

// Lookup reports whether a message was seen before; peer is its Fingerprint. The
// answer is empty where none was given, or none yet: the repetition is ignored then.
// The answer is a copy, so the caller may send it after further calls of Remember.
func (a *Answers) Lookup(now time.Time, peer uint32, mid uint16) (answer []byte, dup bool) {
	for i := range a.entries {
		if e := &a.entries[i]; e.peer == peer && e.mid == mid && e.live(now) {
			return slices.Clone(e.answer()), true
		}
	}
	return nil, false
}

// Remember keeps a message (con: Confirmable) with its encoded answer, which it
// copies. It replaces what was remembered of that message.
func (a *Answers) Remember(now time.Time, peer uint32, mid uint16, con bool, answer []byte) {
	a.entries = slices.DeleteFunc(a.entries, func(e answered) bool {
		return !e.live(now) || e.peer == peer && e.mid == mid
	})
	if len(a.entries) == MaxAnswers {
		a.entries = slices.Delete(a.entries, 0, 1)
	}
	a.entries = append(a.entries, answered{at: now.UnixMilli(), peer: peer, mid: mid, con: con})
	a.entries[len(a.entries)-1].setAnswer(answer)
}

// MarkCritical notes that the message which was remembered last must not be handled twice. See [Answers.Overtaken].
func (a *Answers) MarkCritical() {
	if n := len(a.entries); n > 0 {
		a.entries[n-1].isCritical = true
	}
}

// Overtaken returns how many of the newest entries must be kept so that every overtaken message is among them, or 0 if no
// message is overtaken. A message is overtaken if it is critical (see [Answers.MarkCritical]), has not expired, and was
// followed by at least newer further messages within the duration within.
func (a *Answers) Overtaken(now time.Time, newer int, within time.Duration) int {
	for i := range len(a.entries) - newer {
		if e := &a.entries[i]; e.isCritical && e.live(now) && a.entries[i+newer].at-e.at <= within.Milliseconds() {
			return len(a.entries) - i
		}
	}
	return 0
}

// Len is the number of messages that are remembered.
func (a *Answers) Len() int { return len(a.entries) }

// Between is the number of remembered messages that were answered from the second of one time on, and
// before another. Stored times are whole seconds.
func (a *Answers) Between(from, to time.Time) (n int) {
	for i := range a.entries {
		if at := a.entries[i].at; from.Unix() <= at/1000 && at < to.UnixMilli() {
			n++
		}
	}
	return n
}
