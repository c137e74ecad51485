package credentials

import (
	"cmp"
	"fmt"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/session"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/transport/dtls"
)

// SessionFinder looks up sessions by their IDs.
type SessionFinder struct {
	Env *endpoint.Env
	// State reads all shards.
	State wire.Reader
	// MaxAge is how long after its full handshake a session can be resumed at most.
	MaxAge time.Duration

	owners ownerCache
}

// Remember notes that a device has completed a handshake at this node, and is likely to resume that session.
func (f *SessionFinder) Remember(id ids.SessionID, name string) {
	f.owners.put(id, f.Env.Key.Endpoint(name))
}

// Find implements dtls.Options.Resume. It makes up to three reads, which may block.
func (f *SessionFinder) Find(id ids.SessionID) (s *session.Resumption, name string, err error) {
	owner, s, err := f.readSession(id)
	if err != nil {
		return nil, "", err
	}
	now := time.Now()
	if !now.Before(s.Expires(f.MaxAge)) {
		return nil, "", dtls.ErrExpiredSession
	}
	name, err = f.checkCredentials(now, owner, s)
	if err != nil {
		return nil, "", err
	}
	s.TakeTurn(now)
	return s, name, nil
}

// findOwner returns the endpoint to which a session ID was issued.
func (f *SessionFinder) findOwner(id ids.SessionID) (ids.Endpoint, error) {
	cid := id.CID()
	if !f.Env.Key.IssuedSessionID(id) || uint16(cid.Shard()) >= uint16(f.Env.Shards) {
		return 0, dtls.ErrUnknownSession
	}
	if owner, found := f.owners.get(id); found {
		return owner, nil
	}
	signpost, found, err := f.State.Get(cid.Shard(), wire.ClassCID, cid[:], nil)
	if !found {
		return 0, cmp.Or(err, dtls.ErrUnknownSession)
	}
	owner, err := ids.ParseEndpoint(signpost)
	if err != nil {
		return 0, fmt.Errorf("cannot read the signpost of a session ID: %w", err)
	}
	return owner, nil
}

// readSession returns the resumable session with the given ID, and its endpoint.
func (f *SessionFinder) readSession(id ids.SessionID) (ids.Endpoint, *session.Resumption, error) {
	owner, err := f.findOwner(id)
	if err != nil {
		return 0, nil, err
	}
	record, found, err := f.read(owner, wire.ClassResumption)
	if !found {
		return 0, nil, cmp.Or(err, dtls.ErrUnknownSession)
	}
	s, err := endpoint.OpenResumption(f.Env.Seal, owner, record)
	switch {
	case err != nil:
		return 0, nil, fmt.Errorf("cannot decrypt a resumable session: %w", err)
	case s.ID != id:
		return 0, nil, dtls.ErrUnknownSession
	}
	return owner, s, nil
}

// checkCredentials returns the name of the endpoint if a full handshake with the session's credentials would succeed now.
func (f *SessionFinder) checkCredentials(now time.Time, owner ids.Endpoint, s *session.Resumption) (name string, err error) {
	record, found, err := f.read(owner, wire.ClassCredentials)
	if !found {
		return "", cmp.Or(err, dtls.ErrRefusedSession)
	}
	credentials, err := endpoint.ParseCredentials(record)
	if err != nil {
		return "", fmt.Errorf("cannot read the credentials of a resumable session: %w", err)
	}
	why, err := f.Env.JudgeProof(now, s.Proof)
	if err != nil {
		return "", err
	}
	isSuspended := f.Env.Suspended != nil && f.Env.Suspended()[credentials.Tenant]
	if !credentials.Resumes(s.Serial) || why != "" || isSuspended {
		return "", dtls.ErrRefusedSession
	}
	return credentials.Endpoint, nil
}

func (f *SessionFinder) read(owner ids.Endpoint, class wire.Class) (record []byte, found bool, err error) {
	return f.State.Get(f.Env.Shards.Of(owner), class, wire.EndpointKey(owner), nil)
}
