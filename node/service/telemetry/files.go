package telemetry

import (
	"cmp"
	"context"
	"io"
	"strconv"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/core/present"
	"dormouse/node/service/binaries"
)

// dropFile adds the deletion of an event's attached file to b, and clears e.File. It does nothing if
// the event has no file.
func dropFile(b *wire.Batch, source ids.Object, e *series.Event) {
	if e.File != nil {
		binaries.DropFile(b, source, binaries.Upload(e.File.Upload))
		e.File = nil
	}
}

func hasFile(id string) error {
	return api.Refuse(api.ErrConflict, "The event %s already has a file. Use PUT to replace it.", id)
}

func noFile(id string) error {
	return api.Refuse(api.ErrNotFound, "The event %s has no file.", id)
}

// stored reads the event with the given ID, and returns its key and its stored form.
func (s *Service) stored(ctx context.Context, id string) (k series.Key, e *series.Event, err error) {
	if err := s.changeable(ctx, id); err != nil {
		return k, nil, err
	}
	k, _ = series.ParseID(id)
	r, err := s.readReport(ctx, k, false, noEvent(id))
	if err != nil {
		return k, nil, err
	}
	e, _, _, err = series.ParseReport(k, r.Stored)
	if err == nil && e == nil {
		err = series.ErrRecord
	}
	return k, e, err
}

// eventFile implements api.EventFile for a file that is being uploaded for an event.
type eventFile struct {
	Staged
	service *Service
	id      string
	replace bool
	taken   bool
}

// NewEventFile starts the upload of a file for the event with the given ID. If the event already has a
// file, NewEventFile returns api.ErrConflict unless replace is true. The method implements
// api.Telemetry.
func (s *Service) NewEventFile(ctx context.Context, id string, replace bool) (api.EventFile, error) {
	k, e, err := s.stored(ctx, id)
	if err != nil {
		return nil, err
	}
	if e.File != nil && !replace {
		return nil, hasFile(id)
	}
	staged, err := s.Files.Stage(ctx, s.tenant, k.Device)
	return &eventFile{staged, s, id, replace, false}, err
}

// Drop deletes the uploaded content, unless Finish has attached it to the event. It implements
// api.EventFile.
func (f *eventFile) Drop() {
	if !f.taken {
		f.Staged.Drop()
	}
}

// fileArgs are the arguments of a call that attaches an uploaded file to an event, or removes the
// event's file.
type fileArgs struct {
	keyArgs
	Head    *binaries.Head `json:"head,omitempty"` // nil removes the file
	Name    string         `json:"name,omitempty"`
	Type    string         `json:"type,omitempty"`
	Replace bool           `json:"replace,omitempty"`
}

var setFile = owner.NewVoid("setEventFile", owner.Again, (*Service).setFile)

// Finish completes the upload and attaches the file to the event. If name is empty, the file is named
// after the event's ID. The method implements api.EventFile.
func (f *eventFile) Finish(ctx context.Context, name, media string) (made platform.EventFile, err error) {
	h, err := f.Whole()
	if err != nil {
		return made, err
	}
	name = cmp.Or(name, f.id)
	if err := setFile.Do(ctx, f.service, fileArgs{keyArgs{f.id}, &h, name, media, f.replace}); err != nil {
		return made, err
	}
	f.taken = true
	return platform.EventFile{Event: f.id, Name: name, Type: media, Length: h.Length}, nil
}

// setFile attaches an uploaded file to an event or removes the event's file, at the leader of the
// event's shard.
func (s *Service) setFile(ctx context.Context, at owner.Here, a *fileArgs) error {
	k := a.key()
	found := false
	err := s.write(ctx, at, k.Device, asChange, func(now time.Time, r *history.Recorder, b *wire.Batch) error {
		_, err := r.ChangeEvent(k, func(e *series.Event) (keep bool, err error) {
			found = true
			switch {
			case a.Head == nil && e.File == nil:
				return true, noFile(a.ID)
			case a.Head != nil && e.File != nil && e.File.Upload == uint64(a.Head.Upload):
				return true, nil // an earlier attempt of this call has attached the file
			case a.Head != nil && e.File != nil && !a.Replace:
				return true, hasFile(a.ID)
			}
			dropFile(b, k.Device, e)
			e.Updated = now
			if a.Head == nil {
				return true, nil
			}
			if err := a.Head.Whole(s.Env.State, at.Shard(), k.Device, now); err != nil {
				return true, err
			}
			e.File = &series.File{Name: a.Name, Type: a.Type, Size: a.Head.Length, Upload: uint64(a.Head.Upload)}
			file := binaries.File{Time: k.Time, N: k.N, Head: *a.Head}
			file.Keep(b, k.Device)
			return true, nil
		}, b)
		return err
	})
	if err == nil && !found {
		err = noEvent(a.ID)
	}
	return err
}

// EventFile opens the file that is attached to the event with the given ID, or returns
// api.ErrNotFound. It implements api.Telemetry.
func (s *Service) EventFile(ctx context.Context, id string) (f api.Binary, err error) {
	if _, ok := series.ParseID(id); !ok { // the ID may be that of a lifecycle event
		_, err = s.Lives(s.tenant).Event(ctx, id)
		if err == nil {
			err = noFile(id)
		}
		return f, err
	}
	k, e, err := s.stored(ctx, id)
	if err != nil {
		return f, err
	}
	if e.File == nil {
		return f, noFile(id)
	}
	bytes, found, err := s.Files.File(s.tenant, k.Device, binaries.Upload(e.File.Upload))
	if err == nil && !found {
		err = noFile(id) // the file was deleted concurrently
	}
	if err != nil {
		return f, err
	}
	return api.Binary{Object: present.EventFile(id, e.File).Object(), Version: strconv.FormatUint(e.File.Upload, 36), Bytes: io.NewSectionReader(bytes, 0, bytes.Length)}, nil
}

// DeleteEventFile deletes the file that is attached to the event with the given ID. It implements
// api.Telemetry.
func (s *Service) DeleteEventFile(ctx context.Context, id string) error {
	if err := s.changeable(ctx, id); err != nil {
		return err
	}
	return setFile.Do(ctx, s, fileArgs{keyArgs: keyArgs{id}})
}
