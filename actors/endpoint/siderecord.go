package endpoint

import (
	"encoding/binary"
	"fmt"

	"dormouse/actors/internal/effects"
	"dormouse/actors/session"
	"dormouse/codec/format"
	"dormouse/codec/wire"
)

// The stored form of side sessions (wire.ClassSideSessions, docs/formats/session.md).
const (
	sidesVersion  = 1
	sideDownloads = 1 << 0
)

// noSides is shared by the endpoints that have looked, and have none.
var noSides []*sideSession

// sideSessions reads them when they are first needed. A record that does not open counts as
// none: the device makes another handshake.
func (e *Endpoint) sideSessions() []*sideSession {
	env := e.shard.Env
	switch {
	case e.sides != nil:
		return *e.sides
	case !e.at.Secured || env.level() < format.Second:
		return nil
	}
	key := wire.EndpointKey(e.id)
	sealed, found, err := e.shard.state().Get(e.shard.ID, wire.ClassSideSessions, key, nil)
	if err != nil {
		effects.Abort(fmt.Errorf("endpoint %016x: cannot read the stored DTLS sessions for firmware downloads: %w", uint64(e.id), err))
	}
	if e.sides = &noSides; !found {
		return nil
	}
	plain, err := env.Seal.Open(nil, sealed, SealPlace(wire.ClassSideSessions, key))
	if err != nil {
		return nil
	}
	sides, _ := parseSides(plain)
	for _, s := range sides {
		s.Audit = env.Audit
	}
	e.sides = &sides
	return sides
}

// storeSides makes these the side sessions.
func (e *Endpoint) storeSides(sides []*sideSession, fx *Effects) {
	e.sides = &sides
	key := wire.EndpointKey(e.id)
	if len(sides) == 0 {
		fx.Batch.Delete(wire.ClassSideSessions, key)
		return
	}
	sealed := e.shard.Env.Seal.Seal(nil, appendSides(nil, sides), SealPlace(wire.ClassSideSessions, key))
	fx.Batch.Put(wire.ClassSideSessions, key, sealed)
}

// appendSides appends version, then for each: flags serial path secret state.
func appendSides(dst []byte, sides []*sideSession) []byte {
	dst = append(dst, sidesVersion)
	for _, s := range sides {
		dst = binary.AppendUvarint(append(dst, flagIf(s.downloads, sideDownloads)), s.serial)
		for _, field := range [][]byte{s.path.Append(nil), s.AppendSecret(nil), s.AppendState(nil)} {
			dst = wire.AppendText(dst, string(field))
		}
	}
	return dst
}

func parseSides(b []byte) (sides []*sideSession, err error) {
	f := wire.NewFields(b)
	if f.Byte() != sidesVersion {
		return nil, ErrRecord
	}
	for f.Len() > 0 {
		s := &sideSession{downloads: f.Byte()&sideDownloads != 0, serial: f.Uvarint()}
		if s.path, _, err = wire.ParseReturnPath(f.Bytes()); err != nil {
			return nil, ErrRecord
		}
		if s.Session, err = session.ParseSecret(f.Bytes()); err != nil || s.ParseState(f.Bytes()) != nil {
			return nil, ErrRecord
		}
		sides = append(sides, s)
	}
	return sides, nil
}
