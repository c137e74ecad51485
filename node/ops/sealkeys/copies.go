package sealkeys

import (
	"context"
	"slices"
	"strings"

	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/ops/backup"
	"dormouse/persistence/seal"
)

// This file keeps track of which seal keys would survive the loss of the data directories. A backup counts as
// successful only if all of its keys would.

// CopyAdvice says what to do about a seal key that exists only in a data directory.
const CopyAdvice = "Copy seal.key from the data directory to a safe place, and run dormouse backup once with --seal-key-file and that copy."

// Uncopied returns the keys that a node requires, and of which neither it nor any other node knows a copy.
func Uncopied(own Keys, others []Keys) []string {
	copied := slices.Clone(own.Copied)
	for _, k := range others {
		copied = append(copied, k.Copied...)
	}
	return slices.DeleteFunc(slices.Clone(own.Required), func(key string) bool { return slices.Contains(copied, key) })
}

// copiedKeys returns the fingerprints of the given keys that exist outside this node's data directory, because the
// operator has supplied them from elsewhere or has shown a copy.
func (k *Keeper) copiedKeys(given *seal.Ring) ([]string, error) {
	if s := k.source; s.Text != "" || s.File != "" && !backup.IsWithin(s.File, s.Data) {
		return given.Keys(), nil
	}
	return backup.CopiedKeys(k.records)
}

// NoteCopies remembers that the operator has copies of the keys with the given fingerprints.
func (k *Keeper) NoteCopies(fingerprints []string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	copied := slices.DeleteFunc(slices.Clone(k.now.Given), func(key string) bool {
		return !slices.Contains(fingerprints, key) && !slices.Contains(k.copied, key)
	})
	if len(fingerprints) == 0 || slices.Equal(copied, k.copied) {
		return
	}
	k.copied = copied
	var b wire.Batch
	backup.PutCopiedKeys(&b, copied)
	err := k.write(&b)
	if err != nil {
		k.log.Warn("could not store that the seal key has been copied, so the copy must be shown again after a restart", "error", err)
	}
}

// RequireCopies returns an error unless all keys that a backup needs exist outside the data directories.
func (k *Keeper) RequireCopies(ctx context.Context) error {
	own := k.State()
	uncopied := Uncopied(own, nil)
	if len(uncopied) > 0 {
		others, _ := k.askOthers(ctx)
		uncopied = Uncopied(own, others)
	}
	if len(uncopied) == 0 {
		return nil
	}
	return api.Refuse(api.ErrConflict, "The only known copy of the seal key with the fingerprint %s is in the node's data directory, "+
		"so the backup could not be restored after the loss of that disk. %s", strings.Join(uncopied, ", "), CopyAdvice)
}
