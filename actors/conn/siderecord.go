package conn

import (
	"encoding/binary"
	"errors"
	"fmt"

	"dormouse/actors/agenda"
	"dormouse/actors/session"
	"dormouse/codec/wire"
)

// The stored form of side sessions (wire.ClassSideSessions) is described in docs/formats/session.md.
const (
	sideRecordVersion = 1
	sideFlagDownload  = 1 << 0
	sideFlagResumed   = 1 << 1
)

var errSideRecord = errors.New("the record of side sessions is malformed")

// noSideSessions is shared by all connections that have looked for side sessions and found none.
var noSideSessions []*sideSession

func (c Conn) sideRecordOwner() Owner { return Owner{wire.ClassSideSessions, c.Endpoint} }

// sideSessions returns the side sessions, and reads them on first use. A record that cannot be decrypted or parsed
// counts as empty, because the device then simply makes another handshake.
func (c Conn) sideSessions() []*sideSession {
	switch {
	case c.State.sides != nil:
		return *c.State.sides
	case !c.Record.HasCredentials:
		return nil
	}
	sealed, found, err := c.Host.Read(wire.ClassSideSessions)
	if err != nil {
		agenda.Abort(fmt.Errorf("endpoint %016x: cannot read the stored DTLS sessions for firmware downloads: %w",
			uint64(c.Endpoint), err))
	}
	c.State.sides = &noSideSessions
	if !found {
		return nil
	}
	keys := c.Host.Keys()
	plain, err := keys.Sealer.Open(nil, sealed, c.sideRecordOwner().append(nil))
	if err != nil {
		return nil
	}
	sides, _ := parseSideSessions(plain, keys)
	c.State.sides = &sides
	return sides
}

// storeSideSessions replaces the side sessions, both in memory and in the store.
func (c Conn) storeSideSessions(sides []*sideSession, fx *agenda.Effects) {
	c.State.sides = &sides
	key := wire.EndpointKey(c.Endpoint)
	if len(sides) == 0 {
		fx.Batch.Delete(wire.ClassSideSessions, key)
		return
	}
	sealed := c.Host.Keys().Sealer.Seal(nil, appendSideSessions(nil, sides), c.sideRecordOwner().append(nil))
	fx.Batch.Put(wire.ClassSideSessions, key, sealed)
}

// appendSideSessions appends the version, and then the flags, serial number, path, secret and state of each session.
func appendSideSessions(dst []byte, sides []*sideSession) []byte {
	dst = append(dst, sideRecordVersion)
	for _, s := range sides {
		var flags byte
		if s.isDownload {
			flags |= sideFlagDownload
		}
		if s.origin == ResumedHandshake {
			flags |= sideFlagResumed
		}
		dst = binary.AppendUvarint(append(dst, flags), s.serial)
		for _, field := range [][]byte{s.path.Append(nil), s.live.AppendSecret(nil), s.live.AppendState(nil)} {
			dst = wire.AppendText(dst, string(field))
		}
	}
	return dst
}

// parseSideSessions reads what appendSideSessions has written.
func parseSideSessions(b []byte, keys Keys) ([]*sideSession, error) {
	f := wire.NewFields(b)
	if f.Byte() != sideRecordVersion {
		return nil, errSideRecord
	}
	var sides []*sideSession
	for f.Len() > 0 {
		flags := f.Byte()
		serial := f.Uvarint()
		path, _, err := wire.ParseReturnPath(f.Bytes())
		if err != nil {
			return nil, errSideRecord
		}
		live, err := session.ParseSecret(f.Bytes())
		if err == nil {
			err = live.ParseState(f.Bytes())
		}
		if err != nil {
			return nil, errSideRecord
		}
		side := &sideSession{
			Session: newSession(live, keys), path: path, serial: serial, isDownload: flags&sideFlagDownload != 0,
		}
		if flags&sideFlagResumed != 0 {
			side.origin = ResumedHandshake
		}
		sides = append(sides, side)
	}
	return sides, nil
}
