package binaries

import (
	"context"
	"encoding/binary"
	"fmt"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
)

// Stored is how many bytes a tenant has, by the name that records have for it.
func Stored(ctx context.Context, s wire.Reader, shards ids.Shards, tenant string) (bytes int64, err error) {
	for shard := range ids.Shard(shards) {
		err := s.Scan(shard, wire.ClassBinary, nil, nil, false, func(_, value []byte) bool {
			if h, err := ParseHead(value); err == nil && h.Tenant == tenant {
				bytes += h.Length
			}
			return ctx.Err() == nil
		})
		if err == nil {
			err = EachFile(s, shard, func(_ ids.Object, f *File) bool {
				if f.Tenant == tenant {
					bytes += f.Length
				}
				return ctx.Err() == nil
			})
		}
		if err == nil {
			err = EachImage(s, shard, nil, func(i Image) {
				if i.Detached && i.Tenant == tenant {
					bytes += i.Length
				}
			})
		}
		if err == nil {
			err = ctx.Err()
		}
		if err != nil {
			return 0, fmt.Errorf("cannot count the bytes of a tenant: %w", err)
		}
	}
	return bytes, nil
}

// Left is an upload whose parts are nobody's.
type Left struct {
	Object ids.Object
	Upload Upload
}

// maxLeft bounds the uploads that Abandoned tells at a time.
const maxLeft = 1000

// Abandoned finds uploads of a shard that broke off: they have no head, and may not
// get one any more. It looks at one part of each upload.
func Abandoned(ctx context.Context, s wire.Reader, shard ids.Shard, now time.Time) (left []Left, err error) {
	err = SweepAbandoned(ctx, s, shard, now, func(l Left) (bool, error) {
		left = append(left, l)
		return len(left) < maxLeft, nil
	})
	if ctx.Err() != nil {
		return left, nil
	}
	return left, err
}

// SweepAbandoned calls drop for each upload that Abandoned would find, without a limit, until drop returns false or
// an error. Within a maintenance task, it pauses between uploads and resumes an interrupted pass.
func SweepAbandoned(ctx context.Context, s wire.Reader, shard ids.Shard, now time.Time, drop func(Left) (more bool, err error)) error {
	for from := owner.Position(ctx); ; {
		at, found, err := next(s, shard, from)
		if err != nil || !found {
			return err
		}
		has, err := Owned(s, shard, at.Object, at.Upload)
		more := true
		if err == nil && !has && now.Sub(at.Upload.Began()) >= 2*MaxUpload {
			more, err = drop(at)
		}
		if from = wire.PrefixEnd(UploadKey(at.Object, at.Upload)); err != nil || !more || from == nil {
			return err
		}
		if err := owner.Checkpoint(ctx, from); err != nil {
			return err
		}
	}
}

// Owned reports that an object, one of its events or a firmware update has the bytes of an upload.
func Owned(s wire.Reader, shard ids.Shard, o ids.Object, u Upload) (bool, error) {
	b, found, err := Open(s, nil, shard, o)
	if err != nil || found && b.Upload == u {
		return found, err
	}
	if _, found, err = FindImage(s, shard, o, u); err != nil || found {
		return found, err
	}
	_, found, err = OpenFile(s, nil, shard, o, u)
	return found, err
}

// next is the upload to which the first part from a key on belongs.
func next(s wire.Reader, shard ids.Shard, from []byte) (at Left, found bool, err error) {
	err = s.Scan(shard, wire.ClassBytes, from, nil, false, func(key, _ []byte) bool {
		if found = len(key) == keyLength; found {
			at = Left{ids.Object(binary.BigEndian.Uint64(key)), Upload(binary.BigEndian.Uint64(key[8:]))}
		}
		return false
	})
	return at, found, err
}
