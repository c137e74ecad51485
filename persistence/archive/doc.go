// Package archive is the format of backups (docs/formats/backup.md). A backup is a
// manifest and the chunks that it lists. They lie in a tar file, or in a directory where
// backups share their chunks:
//
//	dormouse-backup                 says what this is
//	chunks/3f/3fa4…                 records of one shard and class, compressed and sealed
//	2027-01-15T08-00-00.123Z.json   a manifest; it is written last
//
// Storing, listing and verifying need no key: every part has a checksum. Reading records
// needs the seal key, which also proves that nothing was changed, left out or reordered.
//
// The package does not know what records mean, or where they come from (node/backup).
package archive

import (
	"errors"
	"hash/crc32"
)

// Errors about what is read. Their texts are shown to the operator.
var (
	ErrNoBackup   = errors.New("this is no backup of dormouse")
	ErrVersion    = errors.New("a newer release of dormouse made this backup")
	ErrIncomplete = errors.New("the backup is incomplete")
	ErrDamaged    = errors.New("the backup is damaged")
	ErrKey        = errors.New("the seal key does not fit the backup")
)

const (
	markerName  = "dormouse-backup"
	markerText  = "dormouse backup, format 1\n"
	failureName = "failure" // ends a stream in place of the manifest, and says why
	chunksName  = "chunks"

	// maxPart bounds a chunk, packed or unpacked, and a manifest, in bytes.
	maxPart = 256 << 20
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)
