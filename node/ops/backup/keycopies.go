package backup

import (
	"os"
	"path/filepath"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/persistence/store"
)

// copiedKeysKey is the key of the wire.ClassNode record with the fingerprints of the seal keys of which the operator
// has shown a copy. A backup is useless after the loss of a disk unless its keys exist somewhere else.
const copiedKeysKey = "seal copies"

// PutCopiedKeys adds a write to b that replaces the node's record of the seal keys that exist outside its data directory.
func PutCopiedKeys(b *wire.Batch, fingerprints []string) {
	b.Put(wire.ClassNode, []byte(copiedKeysKey), []byte(strings.Join(fingerprints, " ")))
}

// CopiedKeys returns the fingerprints that PutCopiedKeys has stored.
func CopiedKeys(records store.Records) ([]string, error) {
	value, _, err := records.Get(ids.System, wire.ClassNode, []byte(copiedKeysKey), nil)
	return strings.Fields(string(value)), err
}

// IsWithin reports whether a path, which need not exist, is a directory or lies below it.
func IsWithin(path, dir string) bool {
	outer, err := os.Stat(dir)
	if err != nil {
		return false
	}
	target, err := filepath.EvalSymlinks(path)
	if err == nil {
		path = target
	}
	for path, _ = filepath.Abs(path); path != filepath.Dir(path); path = filepath.Dir(path) {
		info, err := os.Stat(path)
		if err == nil && os.SameFile(info, outer) {
			return true
		}
	}
	return false
}
