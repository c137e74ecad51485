package keyring

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"dormouse/codec/wire"
)

const (
	deletionVersion = 1
	// maxFingerprints limits the ended keys in a Deletion. It exceeds the number of keys in a full Ring.
	maxFingerprints = 128
	// maxOpenAlarms limits the alarms in a Deletion, whose number is stored in one byte.
	maxOpenAlarms = 255
)

const (
	deletionWasSuspended byte = 1 << iota
	deletionIsUnderWay
	deletionHasMoreKeys
	deletionWasKeyUnused
	deletionWasAlwaysOpen
	deletionWasReplaced
	deletionHasAlarms
	knownDeletionFlags = 1<<iota - 1
)

// ErrDeletionRecord is returned for bytes that are no encoded Deletion.
var ErrDeletionRecord = errors.New("malformed record of a deleted device")

// Fingerprint recognizes a key that is not stored. The zero value stands for no key.
type Fingerprint uint64

// FingerprintOf returns the fingerprint of a key. The salt makes it differ between devices that have the same key.
func FingerprintOf(key, salt []byte) Fingerprint {
	if len(key) == 0 {
		return 0
	}
	mac := hmac.New(sha256.New, salt)
	mac.Write(key)
	return Fingerprint(binary.BigEndian.Uint64(mac.Sum(nil)))
}

// Deletion is what remains of a device, or of its credentials, after they have been deleted. It keeps an old device
// list from making a leaked key valid again.
type Deletion struct {
	WasSuspended      bool // for another reason than a replacement
	WasReplaced       bool // another device had taken its place, which also suspends a device
	KeyChanged        time.Time
	Server, Bootstrap Fingerprint   // the keys that were current; nothing had replaced them
	Ended             []Fingerprint // the keys that had been replaced, beginning with the newest

	// IsUnderWay says that a gateway is suspended only because it is being deleted.
	IsUnderWay bool
	// These describe the plain bootstrap: the device had not used its secrets yet, or might fetch them at any time.
	WasKeyUnused, WasAlwaysOpen bool
	// Others stands for all other keys together, such as a key pair and the keys for other servers.
	Others Fingerprint
	// If a key from a backup must not become valid again, a recovery gives the device a random key that nobody knows, so
	// that the device is not left unprotected. These are the fingerprints of such stand-in keys. They let the server tell a
	// stand-in from a real change of the key: the device itself still has the key Server or Bootstrap, so an operator may
	// set that key again, and it does not count as replaced.
	ServerStandIn, BootstrapStandIn Fingerprint
	// OpenAlarms identifies the alarms that were open when the device was deleted, and that no erasure can have removed.
	OpenAlarms []uint64
}

// End adds keys to the ended ones. The oldest key always stays, because it is in the factory's lists.
func (d *Deletion) End(keys ...Fingerprint) {
	isKnown := func(key Fingerprint) bool { return key == 0 || slices.Contains(d.Ended, key) }
	for _, key := range slices.Backward(keys) {
		if !isKnown(key) {
			d.Ended = slices.Concat([]Fingerprint{key}, d.Ended)
		}
	}
	d.Ended = shorten(d.Ended, maxFingerprints)
}

// ReplaceServerKey makes key the current key for the LwM2M server, and ends the previous one.
func (d *Deletion) ReplaceServerKey(key Fingerprint) { d.replace(&d.Server, key) }

// ReplaceBootstrapKey makes key the current key for the bootstrap server, and ends the previous one.
func (d *Deletion) ReplaceBootstrapKey(key Fingerprint) { d.replace(&d.Bootstrap, key) }

func (d *Deletion) replace(current *Fingerprint, key Fingerprint) {
	if *current != key {
		d.End(*current)
		*current = key
	}
}

// HasEndedServerKey reports whether key has been replaced as a key for the LwM2M server. The parameter hasSuccessor
// says whether the account has received other credentials since the deletion.
func (d *Deletion) HasEndedServerKey(key Fingerprint, hasSuccessor bool) bool {
	return d.hasEnded(d.Server, key, hasSuccessor)
}

// HasEndedBootstrapKey is like HasEndedServerKey, for the bootstrap server.
func (d *Deletion) HasEndedBootstrapKey(key Fingerprint, hasSuccessor bool) bool {
	return d.hasEnded(d.Bootstrap, key, hasSuccessor)
}

func (d *Deletion) hasEnded(current, key Fingerprint, hasSuccessor bool) bool {
	if key != 0 && key == current {
		return hasSuccessor
	}
	return slices.Contains(d.Ended, key)
}

func (d *Deletion) flags() map[byte]*bool {
	return map[byte]*bool{
		deletionWasSuspended: &d.WasSuspended, deletionWasReplaced: &d.WasReplaced, deletionIsUnderWay: &d.IsUnderWay,
		deletionWasKeyUnused: &d.WasKeyUnused, deletionWasAlwaysOpen: &d.WasAlwaysOpen,
	}
}

// Append appends the encoding of d, a record of wire.ClassDeletion, to dst.
func (d *Deletion) Append(dst []byte) []byte {
	var flags byte
	for flag, isSet := range d.flags() {
		if *isSet {
			flags |= flag
		}
	}
	keys := []Fingerprint{d.Server, d.Bootstrap}
	if d.Others|d.ServerStandIn|d.BootstrapStandIn != 0 {
		flags |= deletionHasMoreKeys
		keys = append(keys, d.Others, d.ServerStandIn, d.BootstrapStandIn)
	}
	alarms := d.OpenAlarms[:min(len(d.OpenAlarms), maxOpenAlarms)]
	if len(alarms) > 0 {
		flags |= deletionHasAlarms
	}
	dst = wire.AppendTime(append(dst, deletionVersion, flags), d.KeyChanged)
	if len(alarms) > 0 {
		dst = append(dst, byte(len(alarms)))
	}
	for _, alarm := range alarms {
		dst = binary.BigEndian.AppendUint64(dst, alarm)
	}
	for _, key := range append(keys, d.Ended...) {
		dst = binary.BigEndian.AppendUint64(dst, uint64(key))
	}
	return dst
}

// ParseDeletion decodes what [Deletion.Append] has written.
func ParseDeletion(record []byte) (d Deletion, err error) {
	f := wire.NewFields(record)
	version := f.Byte()
	flags := f.Byte()
	for flag, isSet := range d.flags() {
		*isSet = flags&flag != 0
	}
	d.KeyChanged = f.Time()
	if flags&deletionHasAlarms != 0 {
		for range f.Byte() {
			d.OpenAlarms = append(d.OpenAlarms, f.Uint64())
		}
	}
	d.Server = Fingerprint(f.Uint64())
	d.Bootstrap = Fingerprint(f.Uint64())
	if flags&deletionHasMoreKeys != 0 {
		d.Others = Fingerprint(f.Uint64())
		d.ServerStandIn = Fingerprint(f.Uint64())
		d.BootstrapStandIn = Fingerprint(f.Uint64())
	}
	for f.Len() >= 8 {
		d.Ended = append(d.Ended, Fingerprint(f.Uint64()))
	}
	if f.Err() != nil || f.Len() > 0 || version != deletionVersion || flags&^knownDeletionFlags != 0 {
		return Deletion{}, ErrDeletionRecord
	}
	return d, nil
}
