package sealkeys

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"dormouse/persistence/seal"
)

// Source says where a node's keys come from. Text takes precedence over File. Without either, the keys are in
// seal.key in the data directory, which the first start generates.
type Source struct {
	Text string // the keys themselves, separated by commas
	File string // the path of a key file
	Data string // the path of the data directory
}

// sealFile is the key file that is made in the data directory where the
// configuration names none.
const sealFile = "seal.key"

// loadRing reads the keys from where the configuration says. known: there is data
// that was sealed, so a new key would be of no use.
func (k *Keeper) loadRing(known bool) (*seal.Ring, error) {
	switch {
	case k.source.Text != "":
		ring, err := seal.Parse(strings.ReplaceAll(k.source.Text, ",", "\n"))
		if err != nil {
			return nil, fmt.Errorf("the setting \"seal-key\" is not valid: %w", err)
		}
		return ring, nil
	case k.source.File != "":
		return seal.Load(k.source.File)
	}
	name := filepath.Join(k.source.Data, sealFile)
	if known {
		ring, err := seal.Load(name)
		if err != nil {
			err = fmt.Errorf("%w: the data needs the seal key that it was written or restored with. "+
				"Specify the key file with --seal-key-file, or copy it to %s", err, name)
		}
		return ring, err
	}
	if err := os.MkdirAll(k.source.Data, 0o700); err != nil {
		return nil, fmt.Errorf("cannot create the data directory: %w", err)
	}
	ring, generated, err := seal.LoadOrGenerate(name)
	if generated {
		k.log.Warn("generated a seal key to encrypt stored secrets; keep a copy, because no backup succeeds "+
			"while the key exists only in the data directory", "file", name)
	}
	return ring, err
}

// MendFile writes seal.key again if it was deleted from the data directory or has lost a required key. The node
// could not start without the key, and nobody could restore a backup. It returns a description of the damage, or "".
func (k *Keeper) MendFile() (damage string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.file == nil {
		return ""
	}
	name := filepath.Join(k.source.Data, sealFile)
	text, err := os.ReadFile(name)
	if err == nil && hasSealKeys(string(text), k.now.Required) {
		return k.protectFile(name)
	}
	if errors.Is(err, os.ErrNotExist) {
		damage = "the file " + sealFile + " was missing"
		err = nil
	} else {
		// Keep the file instead of overwriting it, because an operator may have put a new key into it.
		kept := fmt.Sprintf("%s.damaged-%d", sealFile, time.Now().UnixMilli())
		damage = fmt.Sprintf("the file %s was unreadable or lacked a required key (its old content is in %s)", sealFile, kept)
		err = os.Rename(name, filepath.Join(k.source.Data, kept))
	}
	if err == nil {
		err = seal.WriteKeyFile(name, k.file, 0o600)
	}
	k.log.Warn("the seal key file was deleted or damaged; writing it again because the backup cannot be restored without it", "file", name, "error", err)
	if err != nil {
		return fmt.Sprintf("%s, and cannot be written again (%v)", damage, err)
	}
	return damage + ", and has been written again from memory"
}

// protectFile corrects permissions with which the next start would reject seal.key. It returns a description of the
// fault, or "".
func (k *Keeper) protectFile(name string) (damage string) {
	_, err := seal.ReadKeyFile(name)
	if !errors.Is(err, seal.ErrExposed) {
		return ""
	}
	damage = "the file " + sealFile + " was accessible to other users"
	err = os.Chmod(name, 0o600)
	k.log.Warn("the seal key file was accessible to other users; restricting it because the node would not start again", "file", name, "error", err)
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
