package connector

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"dormouse/actors/connector"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
)

// file reads the file of a job, a piece at a time.
type file struct {
	state  wire.Reader
	seal   nodeenv.Sealer
	id     ids.Operation
	pieces uint32
	next   uint32
	piece  []byte // what is left of the last one
	read   uint64 // bytes
}

// errSealed says that a piece does not open: the key that it was sealed under is gone.
var errSealed = errors.New("the uploaded file can no longer be decrypted; upload it again")

// Read implements io.Reader.
func (f *file) Read(b []byte) (int, error) {
	for len(f.piece) == 0 {
		if f.next == f.pieces {
			return 0, io.EOF
		}
		key := connector.FileKey(f.id, f.next)
		sealed, found, err := f.state.Get(f.id.Shard(), wire.ClassPiece, key, nil)
		if err == nil && !found {
			err = errOver // it goes with the end of the job
		}
		if err != nil {
			return 0, err
		}
		if f.piece, err = f.seal.Open(nil, sealed, nodeenv.SealPlace(wire.ClassPiece, key)); err != nil {
			return 0, fmt.Errorf("%w (%v)", errSealed, err)
		}
		f.next++
	}
	n := copy(b, f.piece)
	f.piece = f.piece[n:]
	f.read += uint64(n)
	return n, nil
}

// lines is a file that is read device by device.
type lines interface {
	Next() (provision.Line, error)
}

// open reads the file of a job by its form. Those that are not CSV are held as a whole.
func open(j *connector.Job, f *file, rules provision.Rules) (lines, error) {
	if j.Form == connector.CSV {
		return provision.NewReader(f, provision.Options{Rules: rules, Names: j.Kind == connector.Remove, Partial: j.Kind == connector.Update})
	}
	whole, err := io.ReadAll(f)
	if err != nil {
		return nil, err
	}
	if j.Form == connector.Leshan {
		return provision.Leshan(whole, rules)
	}
	return provision.Wakaama(whole, rules)
}

// sentence is the text of an error of a file for who sent it.
func sentence(err error) string {
	text := err.Error()
	return strings.ToUpper(text[:1]) + text[1:]
}

// Results writes the outcomes of all lines so far, as CSV.
func (s *Service) Results(ctx context.Context, tenant string, id ids.Operation, w io.Writer) error {
	return s.writeResults(ctx, tenant, id, w, connector.ResultsHeader, connector.GuardRows)
}

// CodedResults is like Results, with a further column for the code of each line's remark.
func (s *Service) CodedResults(ctx context.Context, tenant string, id ids.Operation, w io.Writer) error {
	return s.writeResults(ctx, tenant, id, w, connector.CodedResultsHeader, connector.GuardCodedRows)
}

func (s *Service) writeResults(ctx context.Context, tenant string, id ids.Operation, w io.Writer, header string, guard func([]byte) ([]byte, error)) error {
	none := api.Refuse(api.ErrNotFound, "There are no results for the operation with ID %s. Results are kept only for the last %d uploaded device files.", id, keepJobs)
	_, shard := s.device(tenant)
	if id.Shard() != shard {
		return none
	}
	raw, found, err := s.o.State.Get(shard, wire.ClassJob, wire.OperationKey(id), nil)
	if err != nil {
		return err
	}
	if !found {
		return none
	}
	j, err := connector.ParseJob(raw)
	switch {
	case err != nil:
		return err
	case j.Tenant != tenant || j.State == connector.Receiving:
		return none
	}
	if _, err := io.WriteString(w, header); err != nil {
		return err
	}
	for n := range j.Results {
		piece, found, err := s.o.State.Get(shard, wire.ClassPiece, connector.ResultKey(id, n), nil)
		if err == nil && !found {
			err = errOver
		}
		if err == nil {
			piece, err = guard(piece)
		}
		if err == nil {
			_, err = w.Write(piece)
		}
		if err = errors.Join(err, ctx.Err()); err != nil {
			return err
		}
	}
	return nil
}
