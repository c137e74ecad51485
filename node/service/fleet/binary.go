package fleet

import (
	"context"
	"crypto/sha256"
	"errors"
	"hash"
	"io"
	"strconv"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/attributes"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/binaries"
)

// BinaryLimits bound the bytes of managed objects.
type BinaryLimits struct {
	File int64 // of one object
	// Stored is what a tenant may have at all, by the name that records have for it; 0
	// is no bound, and so is nil.
	Stored func(tenant string) int64
}

// NewBinary implements api.Binaries.
func (f *Fleet) NewBinary(ctx context.Context) (api.Upload, error) {
	o, err := f.freeID(f.home(api.IdempotencyKey{}))
	if err != nil {
		return nil, err
	}
	return f.upload(ctx, o, true)
}

// ReplaceBinary implements api.Binaries.
func (f *Fleet) ReplaceBinary(ctx context.Context, o ids.Object) (api.Upload, error) {
	if _, err := f.Binary(ctx, o); err != nil {
		return nil, err
	}
	return f.upload(ctx, o, false)
}

// StageContent stores the content of a file under an ID that no managed object has. The size limit and the quota for
// uploaded files apply. The sweep of abandoned uploads removes the content, unless the caller commits the returned image.
func (f *Fleet) StageContent(ctx context.Context, id ids.Object, from io.Reader) (image binaries.Image, err error) {
	u, err := f.upload(ctx, id, true)
	if err != nil {
		return image, err
	}
	defer u.Drop()
	_, err = io.Copy(u, from)
	if err != nil {
		return image, err
	}
	u.head.Length, err = u.Close()
	if err != nil {
		return image, u.refusal(err)
	}
	u.taken = true
	return binaries.Image{Object: id, Head: u.head, SHA256: u.digest.Sum(nil)}, nil
}

// upload is an api.Upload at work.
type upload struct {
	fleet  *Fleet
	object ids.Object
	fresh  bool // the object is made with it
	head   binaries.Head
	digest hash.Hash
	binaries.Writer
	quota bool // it is the tenant's quota that bounds it
	taken bool
}

func (f *Fleet) upload(ctx context.Context, o ids.Object, fresh bool) (*upload, error) {
	if f.env.Full() {
		return nil, api.ErrFull
	}
	u := &upload{fleet: f, object: o, fresh: fresh, digest: sha256.New()}
	u.head = binaries.Head{Upload: binaries.NewUpload(time.Now(), f.env.Random()), Part: binaries.PartSize, Tenant: f.whose.tenant}
	room, err := f.room(ctx)
	if err != nil {
		return nil, err
	}
	u.Most, u.quota = min(f.limits.File, room), room < f.limits.File
	u.Commit = func(number uint32, part []byte) error {
		if f.env.Full() {
			return api.ErrFull
		}
		return stagePart.Do(ctx, f, partArgs{o, u.head.Upload, number, part})
	}
	return u, nil
}

// room is how many bytes the tenant may still store. Uploads at the same time may each
// take what there was when they began.
func (f *Fleet) room(ctx context.Context) (int64, error) {
	if f.limits.Stored == nil {
		return f.limits.File, nil
	}
	most := f.limits.Stored(f.whose.tenant)
	if most == 0 {
		return f.limits.File, nil
	}
	stored, err := binaries.Stored(ctx, f.request().state, f.env.Shards, f.whose.tenant)
	return max(0, most-stored), err
}

// Write implements io.Writer.
func (u *upload) Write(b []byte) (int, error) {
	n, err := u.Writer.Write(b)
	u.digest.Write(b[:n])
	return n, u.refusal(err)
}

func (u *upload) refusal(err error) error {
	switch {
	case !errors.Is(err, binaries.ErrTooLong):
		return err
	case u.quota:
		return api.Refuse(api.ErrLimit, "The file would exceed the tenant's storage quota.")
	}
	return api.Refuse(api.ErrTooLarge, "The file exceeds the limit of %d bytes.", u.Most)
}

// Finish implements api.Upload.
func (u *upload) Finish(ctx context.Context, c platform.ObjectChange) (m platform.ManagedObject, err error) {
	if u.head.Length, err = u.Close(); err != nil {
		return m, u.refusal(err)
	}
	// Whatever comes of it: one that is taken is not dropped, and one that may yet be is not either.
	m, err = takeUpload.Call(ctx, u.fleet, uploadArgs{u.object, u.fresh, u.head, c, u.digest.Sum(nil)})
	u.taken = err == nil
	return m, err
}

// dropTime bounds the end of an upload whose client has gone.
const dropTime = 5 * time.Second

// Drop implements api.Upload. What it leaves the sweep finds.
func (u *upload) Drop() {
	if u.taken {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), dropTime)
	defer cancel()
	if err := dropUpload.Do(ctx, u.fleet, partArgs{Object: u.object, Upload: u.head.Upload}); err != nil {
		u.fleet.logger.Debug("cannot delete an interrupted upload; the periodic cleanup will delete it", "object", u.object, "error", err)
	}
}

// Binary implements api.Binaries.
func (f *Fleet) Binary(ctx context.Context, o ids.Object) (api.Binary, error) {
	m, err := f.Object(ctx, o)
	if err != nil {
		return api.Binary{}, err
	}
	b, found, err := f.Bytes(o)
	if err == nil && !found {
		err = api.Refuse(api.ErrNotFound, "The managed object %s has no file.", o)
	}
	if err != nil {
		return api.Binary{}, err
	}
	return api.Binary{Object: m, Version: strconv.FormatUint(uint64(b.Upload), 36), Bytes: io.NewSectionReader(b, 0, b.Length)}, nil
}

// Bytes are those of an object of the tenant, to be read from any offset at any node.
// While they are replaced or deleted a reader meets binaries.ErrGone.
func (f *Fleet) Bytes(o ids.Object) (*binaries.Bytes, bool, error) {
	b, found, err := binaries.Open(f.request().state, &f.parts, f.env.Shards.OfObject(o), o)
	if err != nil || !found || !f.whose.has(b.Tenant) {
		return nil, false, err
	}
	return b, true, nil
}

// partArgs are a part of an upload, or name an upload.
type partArgs struct {
	Object ids.Object      `json:"object"`
	Upload binaries.Upload `json:"upload"`
	Number uint32          `json:"number,omitempty"`
	Bytes  []byte          `json:"bytes,omitempty"`
}

func (a partArgs) Shard(env *nodeenv.Base) ids.Shard { return env.Shards.OfObject(a.Object) }

type uploadArgs struct {
	Object ids.Object            `json:"object"`
	Fresh  bool                  `json:"fresh,omitempty"` // the object is made
	Head   binaries.Head         `json:"head"`
	Change platform.ObjectChange `json:"change,omitzero"`
	SHA256 []byte                `json:"sha256,omitempty"`
}

func (a uploadArgs) Shard(env *nodeenv.Base) ids.Shard { return env.Shards.OfObject(a.Object) }

// The steps of an upload.
var (
	stagePart  = owner.NewVoid("stagePart", owner.Again, (*Fleet).stagePart)
	dropUpload = owner.NewVoid("dropUpload", owner.Again, (*Fleet).dropUpload)
	takeUpload = owner.New("takeUpload", owner.Again, (*Fleet).takeUpload)
)

// stagePart keeps a part of an upload, which belongs to nobody yet.
func (f *Fleet) stagePart(ctx context.Context, at owner.Here, p *partArgs) error {
	return f.write(ctx, at, func(fx *endpoint.Effects) {
		fx.Batch.Put(wire.ClassBytes, binaries.PartKey(p.Object, p.Upload, p.Number), p.Bytes)
	})
}

// write commits what put puts into a batch of a shard.
func (f *Fleet) write(ctx context.Context, at owner.Here, put func(*endpoint.Effects)) error {
	return at.Write(ctx, func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) error {
		put(fx)
		return nil
	})
}

// dropUpload forgets an upload that nobody has.
func (f *Fleet) dropUpload(ctx context.Context, at owner.Here, a *partArgs) error {
	o, u := a.Object, a.Upload
	ctx, unlock, err := f.objects.Lock(ctx, objectLock(o))
	if err != nil {
		return err
	}
	defer unlock()
	if owned, err := binaries.Owned(f.env.State, f.env.Shards.OfObject(o), o, u); err != nil || owned {
		return err
	}
	return f.write(ctx, at, func(fx *endpoint.Effects) { binaries.Drop(&fx.Batch, o, u) })
}

// takeUpload gives an object the bytes of an upload instead of those that it has, and
// changes it. The bytes that it has already are no change.
func (f *Fleet) takeUpload(ctx context.Context, at owner.Here, a *uploadArgs) (m platform.ManagedObject, err error) {
	o, fresh, h := a.Object, a.Fresh, a.Head
	ctx, unlock, err := f.objects.Lock(ctx, objectLock(o))
	if err != nil {
		return m, err
	}
	defer unlock()
	before, has, err := f.Bytes(o)
	if err != nil {
		return m, err
	}
	m, found, err := f.everybodys().object(o, time.Time{})
	switch {
	case err != nil:
		return m, err
	case has && before.Upload == h.Upload:
		return m, nil // an earlier try did it
	case found == fresh || !fresh && !has:
		return m, noObject(o)
	}
	if err := h.Whole(f.env.State, f.env.Shards.OfObject(o), o, time.Now()); err != nil {
		return m, err
	}
	now := time.Now().Truncate(time.Millisecond)
	if fresh {
		m = platform.ManagedObject{ID: o, Created: now}
	}
	if isGroupAfter(nil, a.Change) { // it would escape the limits of groups
		return m, api.Refuse(api.ErrUnprocessable, "A file cannot be a device group. Remove the fragment %s.", isGroup)
	}
	change, err := f.validateAttributes(a.Change, m.Fragments.Get(attributes.Fragment))
	if err != nil {
		return m, err
	}
	if m, err = m.Apply(change, now); err != nil {
		return m, err
	}
	var file wire.Batch
	file.Put(wire.ClassBinary, wire.ObjectKey(o), h.Append(nil))
	if len(a.SHA256) == sha256.Size {
		(&binaries.Image{Object: o, Head: h, SHA256: a.SHA256}).Put(&file)
	}
	if has {
		if err := binaries.DropReplaced(f.env.State, at.Shard(), o, before.Upload, &file); err != nil {
			return m, err
		}
	}
	return m, f.writeObject(ctx, at, &m, func(fx *endpoint.Effects) { fx.Batch.Append(&file) })
}

// LockObject keeps all other changes of a managed object and its file waiting until unlock is called. This node must
// lead the object's shard.
func (f *Fleet) LockObject(ctx context.Context, id ids.Object) (locked context.Context, unlock func(), err error) {
	return f.objects.Lock(ctx, objectLock(id))
}

func objectLock(o ids.Object) (name [16]byte) {
	copy(name[:], wire.ObjectKey(o))
	return name
}

// sweepUploads drops those of a shard that broke off.
func (f *Fleet) sweepUploads(ctx context.Context, at owner.Here) error {
	return binaries.SweepAbandoned(ctx, f.env.State, at.Shard(), f.maintenanceTime(), func(l binaries.Left) (more bool, err error) {
		return true, f.everybody().dropUpload(ctx, at, &partArgs{Object: l.Object, Upload: l.Upload})
	})
}

// everybody is the fleet with what all tenants have, for what keeps order in it.
func (f *Fleet) everybody() *Fleet {
	all := *f
	all.view = f.everybodys()
	return &all
}
