package updates

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/binaries"
)

// renewHoldAfter is the minimum interval between writes of a firmware image's "last needed" time, which
// protects the image from deletion. With this interval, a thousand updates that start together cause only one
// write.
const renewHoldAfter = time.Minute

type fileArgs struct {
	ID ids.Object `json:"id"`
}

func (a fileArgs) Shard(env *nodeenv.Base) ids.Shard { return env.Shards.OfObject(a.ID) }

var holdFile = owner.New("holdFile", owner.Again, (*Service).holdFile)

// HoldFile protects the current content of a file for use by firmware updates, and returns that image.
// The content is kept until EndHold, even if the file is replaced or deleted.
func (s *Service) HoldFile(ctx context.Context, o ids.Object) (binaries.Image, error) {
	return holdFile.Call(ctx, s, fileArgs{o})
}

// HoldPinned protects one specific content of the file o from deletion, for use by firmware updates, and
// returns that image. Unlike [Service.HoldFile], it selects the content by its SHA-256 digest. It therefore
// succeeds even after the file was replaced or deleted, as long as that content is still protected.
func (s *Service) HoldPinned(ctx context.Context, o ids.Object, digest []byte) (binaries.Image, error) {
	image, err := s.findPinned(o, digest)
	if err != nil || image.Detached {
		return image, err
	}
	current, err := s.HoldFile(ctx, o)
	deleted := errors.Is(err, api.ErrNotFound)
	replaced := err == nil && !bytes.Equal(current.SHA256, digest)
	if deleted || replaced { // the file changed after findPinned read it
		return s.findPinned(o, digest)
	}
	return current, err
}

// findPinned returns the newest stored image of the file that has the given SHA-256 digest. It returns
// api.ErrUnprocessable if there is no such image.
func (s *Service) findPinned(o ids.Object, digest []byte) (image binaries.Image, err error) {
	err = binaries.EachImage(s.read().State, s.env.Shards.OfObject(o), wire.ObjectKey(o), func(i binaries.Image) {
		if i.Tenant == s.tenant && bytes.Equal(i.SHA256, digest) {
			image = i
		}
	})
	if err == nil && image.SHA256 == nil {
		err = api.Refuse(api.ErrUnprocessable, "File %s was replaced or deleted, and its content with the SHA-256 digest %x is no longer stored.", o, digest)
	}
	return image, err
}

// holdFile is the part of [Service.HoldFile] that runs at the leader of the file's shard: it protects the
// file's current content from deletion. It also computes the file's digest if none is stored yet.
func (s *Service) holdFile(ctx context.Context, at owner.Here, a *fileArgs) (image binaries.Image, err error) {
	ctx, unlock, err := s.inventory().LockObject(ctx, a.ID)
	if err != nil {
		return image, err
	}
	defer unlock()
	b, found, err := s.inventory().Bytes(a.ID)
	if err == nil && !found {
		err = api.Refuse(api.ErrNotFound, "There is no file with ID %s.", a.ID)
	}
	if err != nil {
		return image, err
	}
	if image, found, err = binaries.FindImage(s.env.State, at.Shard(), a.ID, b.Upload); err != nil {
		return image, err
	}
	if !found { // the file was uploaded at format level 1
		digest := sha256.New()
		if _, err := io.Copy(digest, io.NewSectionReader(b, 0, b.Length)); err != nil {
			return image, err
		}
		image = binaries.Image{Object: a.ID, Head: b.Head, SHA256: digest.Sum(nil)}
	}
	return s.holdImage(ctx, at, image)
}

// holdImage records the current time as the last time that an update needed the image. It skips the
// write if the recorded time is less than renewHoldAfter ago. The caller must hold the lock of the
// image's object.
func (s *Service) holdImage(ctx context.Context, at owner.Here, image binaries.Image) (binaries.Image, error) {
	if time.Since(image.Held) < renewHoldAfter {
		return image, nil
	}
	image.Held = time.Now().Truncate(time.Millisecond)
	return image, write(ctx, at, image.Put)
}

// StoreCopy stores a firmware package that was downloaded from an external URL, and protects it from deletion
// until [Service.EndHold]. The copy is stored under the ID o, which must not be the ID of a managed object. The
// size limit and the quota for uploaded files apply.
func (s *Service) StoreCopy(ctx context.Context, at owner.Here, o ids.Object, from io.Reader) (image binaries.Image, err error) {
	image, err = s.inventory().StageContent(ctx, o, from)
	if err != nil {
		return image, err
	}
	ctx, unlock, err := s.inventory().LockObject(ctx, o)
	if err != nil {
		return image, err
	}
	defer unlock()
	image.Detached = true
	return s.holdImage(ctx, at, image)
}

// HoldCopy extends the protection from deletion of a firmware image that [Service.StoreCopy] stored. The result
// found is false if the image has already been deleted.
func (s *Service) HoldCopy(ctx context.Context, at owner.Here, o ids.Object) (image binaries.Image, found bool, err error) {
	ctx, unlock, err := s.inventory().LockObject(ctx, o)
	if err != nil {
		return image, found, err
	}
	defer unlock()
	err = binaries.EachImage(s.read().State, at.Shard(), wire.ObjectKey(o), func(i binaries.Image) {
		if i.Tenant == s.tenant {
			image = i
			found = true
		}
	})
	if err == nil && found {
		image, err = s.holdImage(ctx, at, image)
	}
	return image, found, err
}

// EndHold ends a firmware image's protection from deletion. The argument read is the image's record as the
// caller last read it. If an update has renewed the protection since then, EndHold does nothing.
func (s *Service) EndHold(ctx context.Context, at owner.Here, read binaries.Image) error {
	ctx, unlock, err := s.inventory().LockObject(ctx, read.Object)
	if err != nil {
		return err
	}
	defer unlock()
	image, found, err := binaries.FindImage(s.read().State, at.Shard(), read.Object, read.Upload)
	if err != nil || !found || !image.Held.Equal(read.Held) {
		return err
	}
	return write(ctx, at, image.Release)
}

func write(ctx context.Context, at owner.Here, change func(*wire.Batch)) error {
	return at.Write(ctx, func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) error {
		change(&fx.Batch)
		return nil
	})
}
