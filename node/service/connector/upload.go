package connector

import (
	"context"
	"errors"
	"io"
	"strings"
	"time"

	"dormouse/actors/connector"
	"dormouse/actors/endpoint"
	"dormouse/actors/nodeenv"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// Upload takes a file to its owner in pieces, sealed from here on: it may have keys. The
// operation is made when its ID is returned.
func (s *Service) Upload(ctx context.Context, tenant string, u api.BulkFile, file io.Reader) (ids.Operation, error) {
	piece := make([]byte, connector.PieceSize)
	n, end := io.ReadFull(file, piece)
	if err := check(u, piece[:n], end); err != nil {
		return 0, err
	}
	id, err := beginFile.Call(ctx, s, beginArgs{tenant, u})
	if err != nil {
		return 0, err
	}
	size, pieces, err := s.send(ctx, id, piece, n, end, file)
	if err == nil {
		return id, commitFile.Do(ctx, s, pieceArgs{ID: id, Number: pieces, Size: size, Creator: u.Creator})
	}
	// What is left of it else counts as pending until it is forgotten.
	_ = abortFile.Do(context.WithoutCancel(ctx), s, pieceArgs{ID: id})
	return 0, err
}

// send takes the pieces of a file, of which the first n bytes are read; end is what reading
// them ended with.
func (s *Service) send(ctx context.Context, id ids.Operation, piece []byte, n int, end error, file io.Reader) (size uint64, pieces uint32, err error) {
	for {
		if n > 0 {
			if size += uint64(n); size > provision.MaxFile {
				return 0, 0, api.Refuse(api.ErrTooLarge, "The file exceeds the limit of %d bytes. Split it into smaller files.", provision.MaxFile)
			}
			place := nodeenv.SealPlace(wire.ClassPiece, connector.FileKey(id, pieces))
			if err := storePiece.Do(ctx, s, pieceArgs{ID: id, Number: pieces, Sealed: s.o.Env.Seal.Seal(nil, piece[:n], place)}); err != nil {
				return 0, 0, err
			}
			pieces++
		}
		switch {
		case errors.Is(end, io.EOF), errors.Is(end, io.ErrUnexpectedEOF):
			return size, pieces, nil
		case end != nil:
			return 0, 0, end
		}
		n, end = io.ReadFull(file, piece)
	}
}

// check looks at the beginning of a file, so that whoever sends something else is told at
// once.
func check(u api.BulkFile, head []byte, end error) error {
	if end != nil && !errors.Is(end, io.EOF) && !errors.Is(end, io.ErrUnexpectedEOF) {
		return end
	}
	if u.Form != connector.CSV {
		if len(head) == 0 {
			return api.Refuse(api.ErrUnprocessable, "The file is empty.")
		}
		return nil
	}
	o := provision.Options{Names: u.Remove, Partial: u.Update}
	r, err := provision.NewReader(strings.NewReader(strings.ToValidUTF8(string(head), "")), o) // head may end inside a character
	if err == nil {
		err = r.CheckUpdate()
	}
	if err != nil {
		return api.Refuse(api.ErrUnprocessable, "%s.", sentence(err))
	}
	return nil
}

// beginArgs are a file that is to come, and whose.
type beginArgs struct {
	Tenant string       `json:"tenant,omitempty"`
	Upload api.BulkFile `json:"upload,omitzero"`
}

func (a beginArgs) Shard(env *nodeenv.Base) ids.Shard {
	return env.Shards.OfObject(env.Key.Connector(a.Tenant))
}

// pieceArgs are a sealed part of a file, or the file with the number of its parts.
type pieceArgs struct {
	ID     ids.Operation `json:"id"`
	Number uint32        `json:"number"`
	Sealed []byte        `json:"sealed,omitempty"`
	Size   uint64        `json:"size,omitempty"` // of the whole file

	Creator string `json:"creator,omitempty"` // of the operation, when the file is whole
}

func (a pieceArgs) Shard(*nodeenv.Base) ids.Shard { return a.ID.Shard() }

// The steps of an upload. Of a file that is begun twice the first one is forgotten.
var (
	beginFile  = owner.New("beginFile", owner.Again, (*Service).begin)
	storePiece = owner.NewVoid("storePiece", owner.Again, (*Service).piece)
	abortFile  = owner.NewVoid("abortFile", owner.Again, (*Service).abort)
	commitFile = owner.NewVoid("commitFile", owner.Again, (*Service).commit)
)

// begin makes a job whose file is on its way. It is forgotten after receiveFor.
func (s *Service) begin(_ context.Context, at owner.Here, a *beginArgs) (id ids.Operation, err error) {
	tenant, u := a.Tenant, a.Upload
	_, shard := s.device(tenant)
	j := connector.Job{Kind: connector.Register, Form: u.Form, State: connector.Receiving, Tenant: tenant, File: u.File, Consent: u.Consent}
	if u.Remove {
		j.Kind = connector.Remove
	} else if u.Update {
		j.Kind = connector.Update
	}
	if len(j.File) > maxFileName {
		j.File = strings.ToValidUTF8(j.File[:maxFileName], "")
	}
	s.begins.Lock()
	defer s.begins.Unlock()
	err = s.turn(at, func(now time.Time, sh *endpoint.Shard, fx *endpoint.Effects) error {
		if err := s.room(tenant, shard, MaxPending, func(k connector.Kind) bool { return k != connector.Shell }); err != nil {
			return err
		}
		id = sh.NextOperation(now)
		stored{Job: &j}.put(id, fx)
		return nil
	})
	return id, err
}

// piece stores a sealed part of the file.
func (s *Service) piece(_ context.Context, at owner.Here, a *pieceArgs) error {
	id, number := a.ID, a.Number
	return s.turn(at, func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) error {
		j, found, err := s.read(s.o.Env.State, id)
		switch {
		case err != nil:
			return err
		case !found || j.State != connector.Receiving || number >= provision.MaxFile/connector.PieceSize+1:
			return api.Refuse(api.ErrConflict, "The upload is no longer active. Send the file again.")
		}
		fx.Batch.Put(wire.ClassPiece, connector.FileKey(id, number), a.Sealed)
		return nil
	})
}

// abort forgets a file that is not whole.
func (s *Service) abort(_ context.Context, at owner.Here, a *pieceArgs) error {
	id := a.ID
	return s.turn(at, func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) error {
		if j, found, err := s.read(s.o.Env.State, id); err != nil || !found || j.State != connector.Receiving {
			return err
		}
		forget(id, fx)
		return nil
	})
}

// commit makes the operation: the file is whole.
func (s *Service) commit(_ context.Context, at owner.Here, a *pieceArgs) error {
	id := a.ID
	err := s.change(at, id, nil, func(now time.Time, j stored, fx *endpoint.Effects) error {
		if j.op != nil { // it was committed, and the answer was lost
			return nil
		}
		device, _ := s.device(j.Tenant)
		text := "registers the devices of "
		switch j.Kind {
		case connector.Remove:
			text = "deletes the devices of "
		case connector.Update:
			text = "registers and updates the devices of "
		}
		if j.File == "" {
			text += "a file"
		}
		op := operations.Operation{
			ID: id, Endpoint: device.Endpoint(), Device: device, Status: operations.Pending, Text: text + j.File, Updated: now, Creator: a.Creator,
		}
		j.State, j.Size, j.Pieces = connector.Waiting, a.Size, a.Number
		made := stored{j.Job, &op, j.log}
		s.show(now, made)
		op.Status = operations.Pending
		made.publish(fx)
		return nil
	})
	s.look()
	return err
}
