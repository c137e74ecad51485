package backup

import (
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api/access"
	"dormouse/node/service/login"
	"dormouse/persistence/store"
)

// A backup does not show which logins were ended after it was made. The adjustments in this file therefore end all
// those that a user with a password can obtain again.

// endToken deletes a restored session, and also an API token unless the option KeepTokens is set.
func (r *restore) endToken(shard ids.Shard, key, value []byte) error {
	if r.keepsLogins {
		return nil
	}
	t, err := access.ParseToken(access.TokenOfKey(key), value)
	if err != nil || r.KeepTokens && !t.Session {
		return err
	}
	r.batch(shard).Delete(wire.ClassToken, key)
	r.batch(shard).Delete(wire.ClassToken, access.TokenIndexKey(&t))
	if !t.Session && t.Expires.After(r.backup.Time) {
		r.counts.TokensEnded++
	}
	return nil
}

// endRecoveryCodes removes the recovery codes from a restored second factor, because they may have been used.
func (r *restore) endRecoveryCodes(shard ids.Shard, key, value []byte) error {
	if r.keepsLogins {
		return nil
	}
	changed, err := login.WithoutRecoveryCodes(key, value)
	if changed != nil {
		r.batch(shard).Put(wire.ClassDefinition, key, changed)
		r.counts.UsersWithoutRecoveryCodes++
	}
	return err
}

// levelOfSecondFactors is the first format level whose data can have second factors. Older data has none to lose.
const levelOfSecondFactors format.Level = 7

// mendLogins keeps the loss of a second factor or a login policy from letting the password alone open an account.
func (s *salvage) mendLogins(all []store.Loss) (err error) {
	losses := lossesIn(all, ids.System)
	if s.backup.Level < levelOfSecondFactors || !mayLack(losses, wire.ClassDefinition) {
		return nil
	}
	damage := login.Damage{State: s.store, Sealer: s.Ring, Now: s.Now, Touches: func(class wire.Class, from, to []byte) bool {
		return hasLostRange(losses, class, from, to)
	}}
	s.result.Logins, err = damage.Mend(s.batch(ids.System))
	if err != nil {
		return err
	}
	return s.flush()
}

// hasLostRange reports whether a range of keys that is known to be lost from the system group overlaps the keys from
// first to last inclusive.
func hasLostRange(losses []store.Loss, class wire.Class, first, last []byte) bool {
	for _, l := range losses {
		for _, r := range l.Ranges {
			endsBefore := len(r.To) > 0 && string(r.To) < string(first[:min(len(first), len(r.To))]) // To may be a shortened key
			if !l.IsCorrected && r.Shard == ids.System && r.Class == class && !endsBefore && string(r.From) <= string(last) {
				return true
			}
		}
	}
	return false
}
