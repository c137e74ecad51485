package sealkeys

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
	"dormouse/persistence/seal"
	"dormouse/persistence/store"
)

// AskOthers returns the keys of the other members that respond. The result complete is false unless the list
// certainly has all members.
type AskOthers func(ctx context.Context) (others []Keys, complete bool)

// Keeper holds the seal keys of one node. It loads them, records which of them the stored data requires, and
// carries out rotations. Only Admit and MendFile may be called before Open; afterwards it is safe for concurrent use.
type Keeper struct {
	source    Source
	isMember  bool // the node belongs to a cluster
	askOthers AskOthers
	log       *slog.Logger
	reloaded  chan struct{} // wakes Rotate

	// Open sets these fields.
	records store.Records
	write   func(*wire.Batch) error
	ring    *seal.Ring

	mu     sync.Mutex // guards what follows, and the record sealCheck
	given  *seal.Ring // the keys in the order of their source
	now    Keys
	file   []byte   // the text of seal.key in the data directory; nil if the keys come from elsewhere
	copied []string // see copiedKeys
}

// NewKeeper returns a Keeper that has not read its keys yet. The argument isMember is false for a single node.
func NewKeeper(source Source, isMember bool, askOthers AskOthers, log *slog.Logger) *Keeper {
	return &Keeper{source: source, isMember: isMember, askOthers: askOthers, log: log, reloaded: make(chan struct{}, 1)}
}

// Ring returns the ring that encrypts and decrypts the node's secrets. It encrypts with the key that all members have
// agreed on, and it follows reloads and rotations.
func (k *Keeper) Ring() *seal.Ring { return k.ring }

// State returns the fingerprints of the keys, and the progress of a rotation.
func (k *Keeper) State() Keys {
	k.mu.Lock()
	defer k.mu.Unlock()
	keys := k.now
	keys.Copied = append([]string{}, k.copied...)
	return keys
}

// Admit rejects a start without the keys that the stored data needs, before the store changes any file.
func (k *Keeper) Admit(records store.Records) error {
	checks, err := ReadChecks(records)
	if err != nil || len(checks) == 0 {
		return err
	}
	given, err := k.loadRing(true)
	if err != nil {
		return err
	}
	k.given = given // the key file may be a pipe, which can be read only once
	_, err = requiredKeysIn(given, checks)
	return err
}

// Open puts the keys into force, and rejects keys with which the data was not encrypted. The function write must
// store a batch of the node's own records durably. A node that has just joined passes the checks of its cluster
// in welcome; any other node passes nil.
func (k *Keeper) Open(records store.Records, write func(*wire.Batch) error, welcome [][]byte, isFounder bool) error {
	k.records = records
	k.write = write
	checks, err := k.Checks()
	if err != nil {
		return err
	}
	given := k.given // see Admit
	if given == nil {
		given, err = k.loadRing(len(checks) > 0)
	}
	if err != nil {
		return err
	}
	k.ring = given.Clone()
	switch {
	case welcome != nil: // kept, so that the next start is held to it as well
		checks = welcome
		if err := k.writeChecks(checks); err != nil {
			return err
		}
		if _, err := keysOfChecks(given, checks); err != nil {
			return fmt.Errorf("%w: all nodes of a cluster need the same seal keys; specify the key file with --seal-key-file", err)
		}
	case len(checks) == 0 && !isFounder:
		return fmt.Errorf("the node stopped before it had finished joining the cluster; start it again with an empty data directory in place of %s", k.source.Data)
	}
	return k.takeLocked(given) // nothing else runs yet
}

// takeLocked puts keys into force, unless one is missing that the node requires.
func (k *Keeper) takeLocked(given *seal.Ring) error {
	checks, err := k.Checks()
	if err != nil {
		return err
	}
	next := Keys{Given: given.Keys(), First: given.First()}
	next.Required, err = requiredKeysIn(given, checks)
	if err != nil {
		return err
	}
	if len(checks) == 0 {
		next.Required = []string{next.First}
	}
	if err := k.putLocked(given, next); err != nil {
		return err
	}
	k.copied, err = k.copiedKeys(given)
	if err != nil {
		return err
	}
	if k.source.Text == "" && k.source.File == "" {
		k.file, _ = os.ReadFile(filepath.Join(k.source.Data, sealFile)) // loadRing has just read it
	}
	if next.First != next.Sealing() && k.isMember {
		k.log.Info("the node keeps encrypting with the old seal key until all nodes list the new key first", "old", next.Sealing(), "new", next.First)
	}
	return nil
}

// putLocked stores which keys are required before the node seals with one, or tells others.
func (k *Keeper) putLocked(given *seal.Ring, next Keys) error {
	stored, err := k.Checks()
	if err == nil && !slices.EqualFunc(stored, next.Required, func(check []byte, key string) bool { return seal.KeyOf(check) == key }) {
		err = k.writeChecks(sealChecks(given, next.Required))
	}
	if err != nil {
		return err
	}
	k.ring.Replace(given.WithFirst(next.Sealing()))
	k.given, k.now = given, next
	return nil
}

// RequiredByCluster returns the encryption keys (seal keys) that may still be needed to decrypt stored
// secrets, according to this node and all cluster members that respond.
func (k *Keeper) RequiredByCluster(ctx context.Context) (keys []string) {
	others, _ := k.askOthers(ctx)
	for _, node := range append(others, k.State()) {
		keys = append(keys, node.Required...)
	}
	return keys
}

// Reload rereads the file with the keys that encrypt stored secrets, and wakes up the goroutine that
// rotates them. If the default file seal.key has been deleted, the current keys stay in use and no error is
// returned.
func (k *Keeper) Reload() error {
	k.mu.Lock()
	defer k.mu.Unlock()
	given, err := k.loadRing(true)
	if k.source.File == "" && errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		err = k.takeLocked(given)
	}
	if err != nil {
		return fmt.Errorf("cannot reload the seal keys, so the previous keys stay in use: %w", err)
	}
	timing.Wake(k.reloaded)
	return nil
}
