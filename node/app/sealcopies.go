package app

import (
	"context"
	"slices"
	"strings"

	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/ops/backup"
	"dormouse/node/ops/sealkeys"
	"dormouse/persistence/seal"
)

// This file keeps track of which seal keys would survive the loss of the data directories. A backup counts as
// successful only if all of its keys would.

// copiedSealKeys returns the fingerprints of the given keys that exist outside this node's data directory, because the
// operator has supplied them from elsewhere or has shown a copy.
func (a *App) copiedSealKeys(given *seal.Ring) ([]string, error) {
	if c := &a.config; c.SealKey != "" || c.SealKeyFile != "" && !backup.IsWithin(c.SealKeyFile, c.Data) {
		return given.Keys(), nil
	}
	return backup.CopiedKeys(a.store)
}

// noteSealKeyCopies remembers that the operator has copies of the keys with the given fingerprints.
func (a *App) noteSealKeyCopies(fingerprints []string) {
	k := &a.sealKeys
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
	err := a.writeNode(&b)
	if err != nil {
		a.logger.Warn("could not store that the seal key has been copied, so the copy must be shown again after a restart", "error", err)
	}
}

// requireSealKeyCopies returns an error unless all keys that a backup needs exist outside the data directories.
func (a *App) requireSealKeyCopies(ctx context.Context) error {
	own := a.sealKeys.state()
	uncopied := sealkeys.Uncopied(own, nil)
	if len(uncopied) > 0 {
		others, _ := a.sealKeysOfOthers(ctx)
		uncopied = sealkeys.Uncopied(own, others)
	}
	if len(uncopied) == 0 {
		return nil
	}
	return api.Refuse(api.ErrConflict, "The only known copy of the seal key with the fingerprint %s is in the node's data directory, "+
		"so the backup could not be restored after the loss of that disk. %s", strings.Join(uncopied, ", "), sealkeys.CopyAdvice)
}
