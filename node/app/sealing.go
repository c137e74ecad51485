package app

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/ops/backup"
	"dormouse/node/ops/sealkeys"
	"dormouse/persistence/seal"
	"dormouse/persistence/store"
)

// sealFile is the key file that is made in the data directory where the
// configuration names none.
const sealFile = "seal.key"

// sealCheck names the record of the node (wire.ClassNode) by which a wrong key is
// noticed at once: a known text for every key that secrets may be sealed under.
// The node seals with the key of the first.
// Before there were replicas it lay in shard 0 (wire.ClassMeta).
var sealCheck = []byte(backup.SealCheckKey)

// ErrSealKey says that the data was sealed under a key that is not here.
var ErrSealKey = errors.New("app: the stored secrets were encrypted with a different seal key")

// sealKeys are the keys as the node was given them. App.ring has the same keys, but seals with the
// one that all members have agreed on.
type sealKeys struct {
	reloaded chan struct{} // wakes rotateSealKeys

	mu    sync.Mutex // guards what follows, and the record sealCheck
	given *seal.Ring
	now   sealkeys.Keys
	file  []byte // the text of seal.key in the data directory; nil if the keys come from elsewhere

	copied []string // see App.copiedSealKeys
}

func (k *sealKeys) state() sealkeys.Keys {
	k.mu.Lock()
	defer k.mu.Unlock()
	keys := k.now
	keys.Copied = append([]string{}, k.copied...)
	return keys
}

// checkSealKeys rejects a start without the keys that the stored data needs, before the store changes any file.
func (a *App) checkSealKeys(records store.Records) error {
	checks, err := readSealCheck(records)
	if err != nil || len(checks) == 0 {
		return err
	}
	given, err := a.loadRing(true)
	if err != nil {
		return err
	}
	a.sealKeys.given = given // the key file may be a pipe, which can be read only once
	_, err = requiredKeysIn(given, checks)
	return err
}

// requiredKeysIn is keysOfChecks for this node's own record, with advice for the operator in its error.
func requiredKeysIn(given *seal.Ring, checks [][]byte) ([]string, error) {
	keys, err := keysOfChecks(given, checks)
	if err != nil {
		return nil, fmt.Errorf("%w: use the key file that belongs to this data; during a key rotation, keep the old key in the file, "+
			"after the new key, until the log says that it may be removed", err)
	}
	return keys, nil
}

// openSeal takes the keys, and refuses those which the data was not sealed under.
func (a *App) openSeal(Options) error {
	checks, err := a.readSealCheck()
	if err != nil {
		return err
	}
	given := a.sealKeys.given // see checkSealKeys
	if given == nil {
		given, err = a.loadRing(len(checks) > 0)
	}
	if err != nil {
		return err
	}
	a.ring, a.sealKeys.reloaded = given.Clone(), make(chan struct{}, 1)
	switch {
	case a.welcome != nil: // kept, so that the next start is held to it as well
		checks = append([][]byte{a.welcome.Check}, a.welcome.MoreChecks...)
		if err := a.writeSealCheck(checks); err != nil {
			return err
		}
		if _, err := keysOfChecks(given, checks); err != nil {
			return fmt.Errorf("%w: all nodes of a cluster need the same seal keys; specify the key file with --seal-key-file", err)
		}
	case len(checks) == 0 && !a.founder:
		return fmt.Errorf("app: the node stopped before it had finished joining the cluster; start it again with an empty data directory in place of %s", a.config.Data)
	}
	return a.takeSealKeysLocked(given) // nothing else runs yet
}

// takeSealKeysLocked puts keys into force, unless one is missing that the node requires.
func (a *App) takeSealKeysLocked(given *seal.Ring) error {
	checks, err := a.readSealCheck()
	if err != nil {
		return err
	}
	next := sealkeys.Keys{Given: given.Keys(), First: given.First()}
	next.Required, err = requiredKeysIn(given, checks)
	if err != nil {
		return err
	}
	if len(checks) == 0 {
		next.Required = []string{next.First}
	}
	if err := a.putSealKeysLocked(given, next); err != nil {
		return err
	}
	a.sealKeys.copied, err = a.copiedSealKeys(given)
	if err != nil {
		return err
	}
	if a.config.SealKey == "" && a.config.SealKeyFile == "" {
		a.sealKeys.file, _ = os.ReadFile(filepath.Join(a.config.Data, sealFile)) // loadRing has just read it
	}
	if next.First != next.Sealing() && a.config.Cluster != "" {
		a.logger.Info("the node keeps encrypting with the old seal key until all nodes list the new key first", "old", next.Sealing(), "new", next.First)
	}
	return nil
}

// putSealKeysLocked stores which keys are required before the node seals with one, or tells others.
func (a *App) putSealKeysLocked(given *seal.Ring, next sealkeys.Keys) error {
	stored, err := a.readSealCheck()
	if err == nil && !slices.EqualFunc(stored, next.Required, func(check []byte, key string) bool { return seal.KeyOf(check) == key }) {
		err = a.writeSealCheck(sealChecks(given, next.Required))
	}
	if err != nil {
		return err
	}
	a.ring.Replace(given.WithFirst(next.Sealing()))
	a.sealKeys.given, a.sealKeys.now = given, next
	return nil
}

// sealChecks seals the known text under each of some keys of a ring.
func sealChecks(ring *seal.Ring, keys []string) (checks [][]byte) {
	for _, key := range keys {
		checks = append(checks, ring.WithFirst(key).Seal(nil, nil, sealCheck))
	}
	return checks
}

// keysOfChecks returns the fingerprint of each check, or ErrSealKey if the ring cannot open one.
func keysOfChecks(ring *seal.Ring, checks [][]byte) (keys []string, err error) {
	for _, sealed := range checks {
		key := seal.KeyOf(sealed)
		if _, err := ring.Open(nil, sealed, sealCheck); err != nil {
			return nil, fmt.Errorf("%w (%w; its fingerprint is %s)", ErrSealKey, err, key)
		}
		if !slices.Contains(keys, key) {
			keys = append(keys, key)
		}
	}
	return keys, nil
}

// loadRing reads the keys from where the configuration says. known: there is data
// that was sealed, so a new key would be of no use.
func (a *App) loadRing(known bool) (*seal.Ring, error) {
	switch {
	case a.config.SealKey != "":
		ring, err := seal.Parse(strings.ReplaceAll(a.config.SealKey.Reveal(), ",", "\n"))
		if err != nil {
			return nil, fmt.Errorf("app: the setting \"seal-key\" is not valid: %w", err)
		}
		return ring, nil
	case a.config.SealKeyFile != "":
		return seal.Load(a.config.SealKeyFile)
	}
	name := filepath.Join(a.config.Data, sealFile)
	if known {
		ring, err := seal.Load(name)
		if err != nil {
			err = fmt.Errorf("%w: the data needs the seal key that it was written or restored with. "+
				"Specify the key file with --seal-key-file, or copy it to %s", err, name)
		}
		return ring, err
	}
	if err := os.MkdirAll(a.config.Data, 0o700); err != nil {
		return nil, fmt.Errorf("app: cannot create the data directory: %w", err)
	}
	ring, generated, err := seal.LoadOrGenerate(name)
	if generated {
		a.logger.Warn("generated a seal key to encrypt stored secrets; keep a copy, because no backup succeeds "+
			"while the key exists only in the data directory", "file", name)
	}
	return ring, err
}

// keepSealFile writes seal.key again if it was deleted from the data directory or has lost a required key. The node
// could not start without the key, and nobody could restore a backup. It returns a description of the damage, or "".
func (a *App) keepSealFile() (damage string) {
	a.sealKeys.mu.Lock()
	defer a.sealKeys.mu.Unlock()
	if a.sealKeys.file == nil {
		return ""
	}
	name := filepath.Join(a.config.Data, sealFile)
	text, err := os.ReadFile(name)
	if err == nil && hasSealKeys(string(text), a.sealKeys.now.Required) {
		return a.protectSealFile(name)
	}
	if errors.Is(err, os.ErrNotExist) {
		damage = "the file " + sealFile + " was missing"
		err = nil
	} else {
		// Keep the file instead of overwriting it, because an operator may have put a new key into it.
		kept := fmt.Sprintf("%s.damaged-%d", sealFile, time.Now().UnixMilli())
		damage = fmt.Sprintf("the file %s was unreadable or lacked a required key (its old content is in %s)", sealFile, kept)
		err = os.Rename(name, filepath.Join(a.config.Data, kept))
	}
	if err == nil {
		err = seal.WriteKeyFile(name, a.sealKeys.file, 0o600)
	}
	a.logger.Warn("the seal key file was deleted or damaged; writing it again because the backup cannot be restored without it", "file", name, "error", err)
	if err != nil {
		return fmt.Sprintf("%s, and cannot be written again (%v)", damage, err)
	}
	return damage + ", and has been written again from memory"
}

// protectSealFile corrects permissions with which the next start would reject seal.key. It returns a description of the
// fault, or "".
func (a *App) protectSealFile(name string) (damage string) {
	_, err := seal.ReadKeyFile(name)
	if !errors.Is(err, seal.ErrExposed) {
		return ""
	}
	damage = "the file " + sealFile + " was accessible to other users"
	err = os.Chmod(name, 0o600)
	a.logger.Warn("the seal key file was accessible to other users; restricting it because the node would not start again", "file", name, "error", err)
	if err != nil {
		return fmt.Sprintf("%s, and its mode cannot be changed (%v)", damage, err)
	}
	return damage + ", and its mode has been changed to 0600"
}

// hasSealKeys reports whether the text of a key file has the keys with the given fingerprints.
func hasSealKeys(text string, fingerprints []string) bool {
	ring, err := seal.Parse(text)
	return err == nil && !slices.ContainsFunc(fingerprints, func(key string) bool { return ring.WithFirst(key) == nil })
}

func (a *App) readSealCheck() ([][]byte, error) { return readSealCheck(a.store) }

func readSealCheck(records store.Records) (checks [][]byte, err error) {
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
		return nil, fmt.Errorf("app: cannot read the record that verifies the seal keys: %w", f.Err())
	}
	return checks, nil
}

// writeSealCheck replaces the record. It is written before the first secret is
// sealed, and when none is left that is sealed under an older key.
func (a *App) writeSealCheck(checks [][]byte) error {
	var value []byte
	for _, sealed := range checks {
		value = wire.AppendText(value, string(sealed))
	}
	var b wire.Batch
	b.Put(wire.ClassNode, sealCheck, value)
	return a.writeNode(&b)
}
