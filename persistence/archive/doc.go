// Package archive reads and writes the backup format (see docs/formats/backup.md). A backup consists of
// a manifest and the chunks of records that the manifest lists. It is stored either in a tar file, or
// in a directory in which successive backups share unchanged chunks:
//
//	dormouse-backup                 marks the directory or file as a backup
//	chunks/3f/3fa4…                 records of one shard and class, compressed and encrypted
//	2027-01-15T08-00-00.123Z.json   a manifest, which is written last
//
// In an object store, the chunks are grouped into larger objects called packs (see docs/formats/backup-s3.md).
// A [Location] gives access to backups in any of these forms.
//
// Every part has a checksum, so backups can be stored, listed and verified without a key. Reading the
// records requires the seal key, which also proves that nothing was modified, omitted or reordered.
//
// The package does not interpret records. Package node/ops/backup produces and restores them.
package archive

import (
	"errors"
	"hash/crc32"
)

// Errors returned when reading a backup. Their texts are shown to the operator.
var (
	ErrNoBackup   = errors.New("this is not a dormouse backup")
	ErrVersion    = errors.New("this backup was created by a newer release of dormouse")
	ErrIncomplete = errors.New("the backup is incomplete")
	ErrDamaged    = errors.New("the backup is damaged")
	ErrKey        = errors.New("the seal key does not match the backup")
)

// Errors that a Store may wrap. Neither says that the stored data is damaged.
var (
	ErrArchived  = errors.New("the object is in an archive storage class")
	ErrThrottled = errors.New("the store is throttling requests")
)

const (
	markerName  = "dormouse-backup"
	markerText  = "dormouse backup, format 1\n"
	failureName = "failure" // the entry that replaces the manifest in a failed stream, and holds the reason
	chunksName  = "chunks"

	// maxPart is the maximum size in bytes of a manifest or a chunk, whether compressed or not.
	maxPart = 256 << 20
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)
