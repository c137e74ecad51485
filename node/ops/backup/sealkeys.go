package backup

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"dormouse/actors/client"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/sealedrecord"
	"dormouse/codec/wire"
	"dormouse/internal/domain/records"
	"dormouse/node/service/credentials"
	"dormouse/persistence/archive"
	"dormouse/persistence/seal"
)

// keySet is a set of fingerprints of the keys used for encryption at rest (seal keys).
type keySet map[string]bool

func (s keySet) add(keys ...string) {
	for _, key := range keys {
		if key != "" {
			s[key] = true
		}
	}
}

// addRecords adds the fingerprints of the keys that encrypt the secrets in records. It skips
// records that cannot be parsed, because no key would make those readable.
func (s keySet) addRecords(records *wire.Batch) {
	_ = records.Each(func(w wire.Write) error { // cannot fail: the batch was built or parsed by this process
		s.addRecord(w)
		return nil
	})
}

func (s keySet) addRecord(w wire.Write) {
	if w.Class == wire.ClassObject || w.Class == wire.ClassDefinition {
		sealed, _ := sealedrecord.Cut(w.Value)
		s.add(seal.KeyOf(sealed))
	}
	if slices.Contains(records.SealedClasses, w.Class) {
		parts, _ := client.Sealed(w.Class, w.Value)
		for _, sealed := range parts {
			s.add(seal.KeyOf(sealed))
		}
	}
}

func (s keySet) sorted() []string { return slices.Sorted(maps.Keys(s)) }

// checkKeys verifies that o.Ring contains all the encryption keys that a backup needs. If one is missing, it returns
// that key's fingerprint, and also an error unless o.IgnoreMissingKeys is set.
//
// The caller should store the returned record, with which a node can later detect that it was started with the wrong
// keys.
func (o RestoreOptions) checkKeys(needed keySet) (record []byte, missing string, err error) {
	for _, key := range needed.sorted() {
		if ring := o.Ring.WithFirst(key); ring != nil {
			record = wire.AppendText(record, string(ring.Seal(nil, nil, []byte(SealCheckKey))))
		} else {
			missing = key
		}
	}
	if missing != "" && !o.IgnoreMissingKeys {
		err = fmt.Errorf("%w: the key with fingerprint %s is required, but the specified keys are %s", archive.ErrKey, missing, strings.Join(o.Ring.Keys(), ", "))
	}
	return record, missing, err
}

// discardLostKeys replaces a device's pre-shared keys by random ones if their encryption key is missing. It does so only
// with the option IgnoreMissingKeys.
func (r *restore) discardLostKeys(shard ids.Shard, key, _ []byte) error {
	if !r.IgnoreMissingKeys {
		return nil
	}
	lost := endpoint.LostKeys{
		Seal: r.Ring, NewKey: credentials.NewKey,
		IsLost: func(sealed []byte) bool { return r.Ring.WithFirst(seal.KeyOf(sealed)) == nil },
	}
	hasLostKey, err := lost.Replace(r.store, shard, key, r.batch(shard))
	if hasLostKey {
		r.counts.DevicesWithLostKeys++
	}
	return err
}

// keysOfSealCheck returns the fingerprints in a record of the kind that checkKeys returns.
func keysOfSealCheck(record []byte) (keys []string) {
	for f := wire.NewFields(record); f.Len() > 0 && !f.CutOff(); {
		keys = append(keys, seal.KeyOf(f.Bytes()))
	}
	return keys
}
