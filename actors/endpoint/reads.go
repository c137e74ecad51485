package endpoint

import (
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// An event that cannot read a record must not act on what it has read so far. All reads of an event therefore go
// through Shard.state, which fails the event automatically. The code that gets the error only has to return, because
// Endpoint.Transact discards whatever the event has done.

// state returns the view of the store that event handlers must read through. Any read error in this view automatically
// fails the current event.
func (s *Shard) state() wire.Reader { return eventState{s} }

// eventState wraps Env.State so that a read error, besides being returned, fails the event that the shard is handling.
type eventState struct{ shard *Shard }

func (s eventState) Get(shard ids.Shard, class wire.Class, key, dst []byte) ([]byte, bool, error) {
	value, found, err := s.shard.Env.State.Get(shard, class, key, dst)
	s.shard.NoteReadError(err)
	return value, found, err
}

func (s eventState) Scan(
	shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool,
) error {
	err := s.shard.Env.State.Scan(shard, class, from, to, reverse, f)
	s.shard.NoteReadError(err)
	return err
}

// NoteReadError fails the event that the shard is handling, because a read of the store has returned
// err. It does nothing if err is nil, or between events.
func (s *Shard) NoteReadError(err error) {
	if err != nil && s.effects != nil {
		s.effects.Fail(readError{err})
	}
}

// readError wraps an error from reading the store. It matches ErrBusy in errors.Is, because the failed event has
// changed nothing and can be retried.
type readError struct{ cause error }

func (e readError) Error() string   { return "the store cannot be read: " + e.cause.Error() }
func (e readError) Unwrap() []error { return []error{ErrBusy, e.cause} }

// RegistrationCache keeps committed registration records in memory, and drops a record when a write to it is committed.
type RegistrationCache interface {
	// BorrowRegistration returns a cached record, which is valid only until the shard reads or writes another record.
	BorrowRegistration(ids.Endpoint) (record []byte, found bool)
	// KeepRegistration may keep a copy of a record that has just been read from the store.
	KeepRegistration(id ids.Endpoint, record []byte)
}
