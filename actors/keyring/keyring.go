package keyring

import (
	"fmt"
	"slices"
	"time"
)

const (
	// MaxOlder limits the valid keys of an account beside the newest one. A handshake has to try each of them.
	MaxOlder = 3
)

// ErrTooMany rejects a rotation that would exceed MaxOlder.
var ErrTooMany = fmt.Errorf("the device already has %d valid keys; wait until it uses the newest one, or retire the older ones", MaxOlder+1)

// Progress says how far the newest key of an account has come. The numbers are stored.
type Progress uint8

// The values of Progress.
const (
	Unchanged Progress = iota // the account still has its first key
	Waiting                   // the key has not left the server
	Offered                   // a bootstrap may have written the key
	Delivered                 // the device has accepted the key, or an operator has supplied it
	InUse                     // a handshake was made with the key
)

// String returns the name that users see. An offered key counts as waiting, because the device has not confirmed it.
func (p Progress) String() string {
	return [...]string{"unchanged", "waiting", "waiting", "delivered", "inUse"}[p]
}

// IsPending reports whether a new key has yet to be delivered.
func (p Progress) IsPending() bool { return p == Waiting || p == Offered }

// Key is a key that is not the newest of its account.
type Key struct {
	Identity  string
	Encrypted []byte
	Serial    uint64 // identifies the key in a handshake
}

// Account holds the keys for one of the two servers. Both lists begin with their newest key. Methods replace the lists
// instead of changing them, so copies of an Account are independent.
type Account struct {
	Progress Progress
	Older    []Key // still valid
	Ended    []Key // kept to notice their return, and to name the cause of a rejection

	Overtaken    uint8 // how many keys at the end of Older the device had replaced before the last rotation
	IsReinstated bool  // the newest key is, or may be, one that the account had before
	HasLostKeys  bool  // earlier keys can no longer be recognized, because their seal key was lost
}

// Rotate makes room for a new key. The argument is the key that has been the newest so far.
func (a *Account) Rotate(previous Key) error {
	if a.Progress == Waiting { // nobody has the previous key
		return nil
	}
	if len(a.Older) == MaxOlder {
		return ErrTooMany
	}
	if a.Progress >= Delivered {
		a.Overtaken = uint8(len(a.Older))
	}
	a.IsReinstated = false
	a.Older = append([]Key{previous}, a.Older...)
	a.Progress = Waiting
	return nil
}

// Replace ends all keys, including the one that has been the newest, because an operator has supplied another.
func (a *Account) Replace(previous Key) {
	a.Older = append([]Key{previous}, a.Older...)
	a.Retire()
	a.Progress = Delivered
}

// NoteSupplied records whether the key that an operator has just supplied is known to be an earlier one. After a loss of
// the earlier keys, the first supplied key is suspect, because it may come from a leaked list.
func (a *Account) NoteSupplied(isEarlierKey bool) {
	a.IsReinstated = isEarlierKey || a.HasLostKeys
	a.HasLostKeys = false
}

// Retire ends all keys but the newest.
func (a *Account) Retire() { a.endFrom(0) }

func (a *Account) endFrom(i int) {
	a.Ended = shorten(slices.Concat(a.Older[i:], a.Ended), maxEnded)
	a.Older = a.Older[:i:i]
	a.Overtaken = 0
}

// Accepts reports whether an older key with the given serial number is valid.
func (a *Account) Accepts(serial uint64) bool { return a.indexOf(serial) >= 0 }

func (a *Account) indexOf(serial uint64) int {
	return slices.IndexFunc(a.Older, func(k Key) bool { return k.Serial == serial })
}

// advance changes the progress if it has the value from.
func (a *Account) advance(from, to Progress) {
	if a.Progress == from {
		a.Progress = to
	}
}

func (a *Account) use(serial uint64) {
	if a.Progress != Unchanged && !a.Accepts(serial) {
		a.Progress = InUse
	}
}

// Ring holds everything about the rotation of one device's keys. The zero value means that no key has ever changed.
type Ring struct {
	Server, Bootstrap Account
	Delivery          Delivery

	// BackupAfter holds the new bootstrap key back until a backup that began after this time has succeeded. It is zero if
	// the key need not wait, and exists from format level 8 on.
	BackupAfter time.Time

	IsFromEdit        bool // the newest server key comes from an edit or an import, so it may be on a leaked list
	HasReverted       bool // an older bootstrap key was used after the device had accepted the newest one
	IsCutOff          bool // the bootstrap key that the device holds was retired
	LacksBootstrap    bool // the server has no way to deliver a key
	KeepsBootstrapKey bool // the last change of the server key has left the device's bootstrap key as it was
	IsBootstrapAhead  bool // the bootstrap key was replaced first, and belongs to the next change of the server key

	// MayRecover says that the device had not yet used its new server key when it reverted, as after a power cut at the
	// end of the bootstrap. It exists from format level 8 on.
	MayRecover bool

	isGuarded bool // a stored flag without effect; every ring guards against the return of its keys
}

// IsZero reports whether no key has ever changed.
func (r *Ring) IsZero() bool {
	return r.Server.Progress == Unchanged && r.Bootstrap.Progress == Unchanged
}

// UseServerKey records a handshake with a valid key at the LwM2M server, which ends all keys that are older than that one.
func (r *Ring) UseServerKey(serial uint64) {
	r.Server.use(serial)
	r.Server.endFrom(r.Server.indexOf(serial) + 1)
}

// UseBootstrapKey records a handshake with a valid key at the bootstrap server.
// An older key shows that the device may have lost a key that it had accepted. If that has happened before the device
// used its new keys, the newest key ends the suspicion. Otherwise it proves nothing, because a device that stores no keys
// also has it until its next restart.
func (r *Ring) UseBootstrapKey(serial uint64) {
	r.IsCutOff = false
	r.Bootstrap.use(serial)
	switch {
	case r.Bootstrap.wasReplacedOnDevice(serial):
		hasLostOnlyUnusedKeys := r.Server.Progress == Delivered && !r.Bootstrap.wasOvertaken(serial)
		r.MayRecover = hasLostOnlyUnusedKeys && (r.MayRecover || !r.HasReverted)
		r.Bootstrap.Progress = min(r.Bootstrap.Progress, Offered)
		r.HasReverted = true
	case r.MayRecover && !r.Bootstrap.Accepts(serial):
		r.forgetRevert()
	}
}

func (r *Ring) forgetRevert() {
	r.HasReverted = false
	r.MayRecover = false
}

// wasReplacedOnDevice reports whether the device has accepted a successor of a valid key.
func (a *Account) wasReplacedOnDevice(serial uint64) bool {
	return a.Accepts(serial) && a.Progress >= Delivered || a.wasOvertaken(serial)
}

// wasOvertaken reports whether the device had replaced a valid key before the last rotation.
func (a *Account) wasOvertaken(serial uint64) bool {
	i := a.indexOf(serial)
	return i >= 0 && i >= len(a.Older)-int(a.Overtaken)
}

// RetireBootstrapKeys ends all bootstrap keys but the newest.
func (r *Ring) RetireBootstrapKeys() {
	r.IsCutOff = r.IsCutOff || r.needsOlderBootstrapKey()
	r.forgetRevert()
	r.Bootstrap.Retire()
}

// ReplaceBootstrapKey ends all bootstrap keys, because an operator has supplied another.
func (r *Ring) ReplaceBootstrapKey(previous Key) {
	r.Bootstrap.Replace(previous)
	r.IsCutOff = false
	r.forgetRevert()
}

// PairBootstrapKey records that an edit has replaced the bootstrap key. An operator may replace the two keys in either
// order. If the server key was replaced first, the pair is now complete. Otherwise, and only if mayBeAhead is true, the next
// change of the server key completes the pair.
func (r *Ring) PairBootstrapKey(mayBeAhead bool) {
	r.IsBootstrapAhead = mayBeAhead && !r.KeepsBootstrapKey
	r.KeepsBootstrapKey = false
}

// PairServerKey records that the server key has changed. It sets KeepsBootstrapKey, which warns the operator, unless the
// bootstrap key was replaced for this change. The next change warns again, because both keys may have leaked by then.
func (r *Ring) PairServerKey(hasBootstrapKey bool) {
	r.KeepsBootstrapKey = hasBootstrapKey && !r.IsBootstrapAhead
	r.IsBootstrapAhead = false
}

// RenameBootstrapKey ends all bootstrap keys, because an operator has given the newest one another identity. A device that
// has not received that key can no longer bootstrap.
func (r *Ring) RenameBootstrapKey(previous Key) {
	isCutOff := r.IsCutOff || r.needsOlderBootstrapKey()
	r.ReplaceBootstrapKey(previous)
	r.IsCutOff = isCutOff
	r.Bootstrap.NoteSupplied(true)
}

// CanDeliver reports whether the device can fetch a key by bootstrap.
func (r *Ring) CanDeliver() bool { return !r.LacksBootstrap && !r.IsCutOff }

// Restored accounts for the time after a backup, in which the waiting keys may have been delivered.
func (r *Ring) Restored() { r.Offer(true) }

// NoteLostKeys marks the accounts that have an older or ended key for whose encrypted form isLost is true.
func (r *Ring) NoteLostKeys(isLost func(encrypted []byte) bool) {
	for _, a := range []*Account{&r.Server, &r.Bootstrap} {
		for _, k := range slices.Concat(a.Older, a.Ended) {
			a.HasLostKeys = a.HasLostKeys || isLost(k.Encrypted)
		}
	}
}

// SealedKeys gives the ring its own copy of all lists, and returns pointers to the encrypted keys in them.
func (r *Ring) SealedKeys() (all []*[]byte) {
	for _, list := range r.lists() {
		*list = slices.Clone(*list)
		for i := range *list {
			all = append(all, &(*list)[i].Encrypted)
		}
	}
	return all
}

func (r *Ring) lists() [4]*[]Key {
	return [...]*[]Key{&r.Server.Older, &r.Server.Ended, &r.Bootstrap.Older, &r.Bootstrap.Ended}
}
