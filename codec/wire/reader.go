package wire

import (
	"cmp"

	"dormouse/codec/ids"
)

// Getter reads one committed record. It appends the value to dst. Keys do not include the shard and the class.
type Getter interface {
	Get(shard ids.Shard, class Class, key, dst []byte) (value []byte, found bool, err error)
}

// Scanner calls f for the committed records from the key from (included) to the key to (excluded), until f returns false.
// An empty from or to is the start or the end of the class. The key and the value are valid only during the call of f.
type Scanner interface {
	Scan(shard ids.Shard, class Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error
}

// Reader provides read access to the committed records. It is implemented by persistence/store.
type Reader interface {
	Getter
	Scanner
}

// EachRecord calls visit for every record whose key begins with prefix, in ascending order. It stops at the first error.
func EachRecord(s Scanner, shard ids.Shard, class Class, prefix []byte, visit func(key, value []byte) error) error {
	return Walk(s, shard, class, prefix, PrefixEnd(prefix), false, func(key, value []byte) (bool, error) {
		return true, visit(key, value)
	})
}

// Walk is like s.Scan for a function that can fail. It stops at the first error, and returns it.
func Walk(s Scanner, shard ids.Shard, class Class, from, to []byte, reverse bool, visit func(key, value []byte) (more bool, err error)) error {
	var failed error
	err := s.Scan(shard, class, from, to, reverse, func(key, value []byte) (more bool) {
		more, failed = visit(key, value)
		return more && failed == nil
	})
	return cmp.Or(err, failed)
}

// Cursor returns a Reader that looks up many records of one shard, mostly in ascending order of their keys. It shows at
// least what was committed before the call, and is not safe for concurrent use. The caller must call done at its end. Only
// the local store and its snapshots have cursors; any other Reader is returned as it is.
func Cursor(r Reader, shard ids.Shard) (cursor Reader, done func()) {
	store, hasCursors := r.(interface {
		Cursor(ids.Shard) (Reader, func())
	})
	if !hasCursors {
		return r, func() {}
	}
	return store.Cursor(shard)
}
