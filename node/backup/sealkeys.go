package backup

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"dormouse/actors/client"
	"dormouse/codec/wire"
	"dormouse/persistence/archive"
	"dormouse/persistence/seal"
)

// keySet holds fingerprints of seal keys.
type keySet map[string]bool

func (s keySet) add(keys ...string) {
	for _, key := range keys {
		if key != "" {
			s[key] = true
		}
	}
}

// addRecords adds the keys that the secrets of devices lie under. It passes over a record that
// cannot be read, because no key would help with that.
func (s keySet) addRecords(records *wire.Batch) {
	_ = records.Each(func(w wire.Write) error { // the batch was made or parsed here
		if slices.Contains(client.SealedClasses, w.Class) {
			parts, _ := client.Sealed(w.Class, w.Value)
			for _, sealed := range parts {
				s.add(seal.KeyOf(sealed))
			}
		}
		return nil
	})
}

func (s keySet) sorted() []string { return slices.Sorted(maps.Keys(s)) }

// checkKeys returns the record by which a node notices that one of the needed keys is missing.
// missing is a key that the ring lacks already, which is an error unless the options allow it.
func (o RestoreOptions) checkKeys(needed keySet) (record []byte, missing string, err error) {
	for _, key := range needed.sorted() {
		if ring := o.Ring.WithFirst(key); ring != nil {
			record = wire.AppendText(record, string(ring.Seal(nil, nil, []byte(SealCheckKey))))
		} else {
			missing = key
		}
	}
	if missing != "" && !o.IgnoreMissingKeys {
		err = fmt.Errorf("%w: it needs the key with fingerprint %s, and was given %s", archive.ErrKey, missing, strings.Join(o.Ring.Keys(), ", "))
	}
	return record, missing, err
}
