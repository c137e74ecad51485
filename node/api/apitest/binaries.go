package apitest

import (
	"bytes"
	"context"
	"strconv"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
)

// upload is an api.Upload of an object, 0 for one that there will be.
type upload struct {
	bytes.Buffer
	b  *Backend
	id ids.Object
}

// NewBinary implements api.Binaries.
func (b *Backend) NewBinary(ctx context.Context) (api.Upload, error) {
	if err := b.begin(ctx); err != nil {
		return nil, err
	}
	defer b.mu.Unlock()
	return &upload{b: b}, nil
}

// ReplaceBinary implements api.Binaries.
func (b *Backend) ReplaceBinary(ctx context.Context, id ids.Object) (api.Upload, error) {
	if _, err := b.Binary(ctx, id); err != nil {
		return nil, err
	}
	return &upload{b: b, id: id}, nil
}

func (u *upload) Write(p []byte) (int, error) {
	if u.Len()+len(p) > u.b.MaxFile {
		return 0, api.Refuse(api.ErrTooLarge, "A file has at most %d bytes.", u.b.MaxFile)
	}
	return u.Buffer.Write(p)
}

func (u *upload) Drop() {}

func (u *upload) Finish(ctx context.Context, c platform.ObjectChange) (m platform.ManagedObject, err error) {
	if u.id == 0 {
		m, err = u.b.CreateObject(ctx, c, api.IdempotencyKey{})
	} else {
		m, err = u.b.UpdateObject(ctx, u.id, c)
	}
	if err == nil {
		u.b.mu.Lock()
		defer u.b.mu.Unlock()
		u.b.files[m.ID] = u.Bytes()
	}
	return m, err
}

// Binary implements api.Binaries.
func (b *Backend) Binary(ctx context.Context, id ids.Object) (api.Binary, error) {
	if err := b.begin(ctx); err != nil {
		return api.Binary{}, err
	}
	defer b.mu.Unlock()
	i, file := b.object(id), b.files[id]
	if i < 0 || file == nil {
		return api.Binary{}, api.ErrNotFound
	}
	return api.Binary{Object: b.objects[i], Version: strconv.Itoa(len(file)), Bytes: bytes.NewReader(file)}, nil
}
