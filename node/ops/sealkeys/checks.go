package sealkeys

import (
	"errors"
	"fmt"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/ops/backup"
	"dormouse/persistence/seal"
	"dormouse/persistence/store"
)

// sealCheck names the record of the node (wire.ClassNode) by which a wrong key is
// noticed at once: a known text for every key that secrets may be sealed under.
// The node seals with the key of the first.
// Before there were replicas it lay in shard 0 (wire.ClassMeta).
var sealCheck = []byte(backup.SealCheckKey)

// ErrWrongKey says that the data was sealed under a key that is not here.
var ErrWrongKey = errors.New("the stored secrets were encrypted with a different seal key")

// requiredKeysIn is keysOfChecks for this node's own record, with advice for the operator in its error.
func requiredKeysIn(given *seal.Ring, checks [][]byte) ([]string, error) {
	keys, err := keysOfChecks(given, checks)
	if err != nil {
		return nil, fmt.Errorf("%w: use the key file that belongs to this data; during a key rotation, keep the old key in the file, "+
			"after the new key, until the log says that it may be removed", err)
	}
	return keys, nil
}

// sealChecks seals the known text under each of some keys of a ring.
func sealChecks(ring *seal.Ring, keys []string) (checks [][]byte) {
	for _, key := range keys {
		checks = append(checks, ring.WithFirst(key).Seal(nil, nil, sealCheck))
	}
	return checks
}

// keysOfChecks returns the fingerprint of each check, or ErrWrongKey if the ring cannot open one.
func keysOfChecks(ring *seal.Ring, checks [][]byte) (keys []string, err error) {
	for _, sealed := range checks {
		key := seal.KeyOf(sealed)
		if _, err := ring.Open(nil, sealed, sealCheck); err != nil {
			return nil, fmt.Errorf("%w (%w; its fingerprint is %s)", ErrWrongKey, err, key)
		}
		if !slices.Contains(keys, key) {
			keys = append(keys, key)
		}
	}
	return keys, nil
}

// Checks returns the stored checks of this node, one for each key that it requires.
func (k *Keeper) Checks() ([][]byte, error) { return ReadChecks(k.records) }

// ReadChecks returns the checks in the records of a node. New data has none.
func ReadChecks(records store.Records) (checks [][]byte, err error) {
	value, found, err := records.Get(ids.System, wire.ClassNode, sealCheck, nil)
	if err == nil && !found {
		value, found, err = records.Get(0, wire.ClassMeta, sealCheck, nil)
	}
	if err != nil || !found {
		return nil, err
	}
	f := wire.NewFields(value)
	for f.Len() > 0 {
		checks = append(checks, f.Bytes())
	}
	if f.Err() != nil {
		return nil, fmt.Errorf("cannot read the record that verifies the seal keys: %w", f.Err())
	}
	return checks, nil
}

// writeChecks replaces the record. It is written before the first secret is
// sealed, and when none is left that is sealed under an older key.
func (k *Keeper) writeChecks(checks [][]byte) error {
	var value []byte
	for _, sealed := range checks {
		value = wire.AppendText(value, string(sealed))
	}
	var b wire.Batch
	b.Put(wire.ClassNode, sealCheck, value)
	return k.write(&b)
}

// ChecksForJoining returns the checks with which a node that joins the cluster verifies its keys.
func (k *Keeper) ChecksForJoining() [][]byte {
	k.mu.Lock()
	defer k.mu.Unlock()
	return sealChecks(k.ring, k.now.Required)
}
