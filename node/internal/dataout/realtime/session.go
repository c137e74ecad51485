package realtime

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/changelog"
	"dormouse/node/backend"
	"dormouse/node/internal/dataout/feed"
	"dormouse/node/internal/dataout/streams"
)

const (
	// maxChannels bounds the subscriptions of a session.
	maxChannels = 500
	// maxStarts bounds session.Starts, and session.Former. Further channels share the last entry.
	maxStarts = 16
	// sessionLife is how long a session outlives its last connect. CometD does not subscribe again
	// in a new session, so this is longer than the leases: a late client gets a gap, and goes on.
	sessionLife = time.Hour
	// touchInterval is how often a connected session notes that it is in use.
	touchInterval = time.Minute

	sessionVersion     = 1
	userLen, secretLen = 8, 16 // bytes of a clientID
)

// clientID names a session, and says where it is stored. It is a secret: a socket resumes its session
// with nothing else.
type clientID struct {
	user   [userLen]byte // a hash; it picks the shard, so that the sessions of a user can be counted
	secret [secretLen]byte
	tenant string // as the API names it
}

func newClientID(who *streams.Identity) clientID {
	id := clientID{tenant: who.Tenant}
	sum := sha256.Sum256([]byte(who.Tenant + "/" + who.Home + "/" + who.User))
	copy(id.user[:], sum[:])
	rand.Read(id.secret[:])
	return id
}

func (id clientID) String() string {
	return hex.EncodeToString(slices.Concat(id.user[:], id.secret[:], []byte(id.tenant)))
}

func parseClientID(text string) (id clientID, err error) {
	b, err := hex.DecodeString(text)
	if err != nil || len(b) <= userLen+secretLen {
		return id, errUnknownClient
	}
	id = clientID{[userLen]byte(b), [secretLen]byte(b[userLen:]), string(b[userLen+secretLen:])}
	if tenant, err := access.ParseTenantID(id.tenant); err != nil || tenant != id.tenant {
		return id, errUnknownClient
	}
	return id, nil
}

func (id clientID) shard(shards ids.Shards) ids.Shard {
	return ids.Shard(binary.BigEndian.Uint64(id.user[:]) % uint64(shards))
}

// key is that of the session's record. It has only a hash of the secret.
func (id clientID) key() []byte {
	sum := sha256.Sum256(id.secret[:])
	return slices.Concat(tenantPrefix(access.Stored(id.tenant)), id.user[:], sum[:secretLen])
}

func tenantPrefix(stored string) []byte { return append([]byte(stored), 0) }

// session is the stored state of a Bayeux client (docs/formats/realtime.md).
type session struct {
	Grant    streams.Grant `json:"grant"`
	Agent    bool          `json:"agent,omitempty"`  // of /notification/operations
	Socket   bool          `json:"socket,omitempty"` // its handshake came over a socket
	Holder   uint64        `json:"holder,omitempty"` // the socket that gets its messages
	Revision uint64        `json:"revision"`         // random; another one after each edit
	Seen     int64         `json:"seen"`             // Unix milliseconds of the last edit
	Channels []string      `json:"channels,omitempty"`
	Position cursors       `json:"position,omitempty"` // behind what was delivered; nil without channels
	Starts   []start       `json:"starts,omitempty"`
	Former   []former      `json:"former,omitempty"`
}

// former says which changes some channels covered before they were unsubscribed. Channels that the
// client had subscribed to by then deliver those changes too, so a swap of channels loses none.
type former struct {
	start         // without a Position for all that is not delivered yet
	Until cursors `json:"until"` // the last start of any channel at that time
}

// start says where some channels were subscribed to, until the session's position has passed there.
type start struct {
	Position cursors  `json:"position"`
	Channels []string `json:"channels"`
}

// cursors is a feed.Position in few bytes.
type cursors []byte

func packPosition(p feed.Position) (c cursors) {
	for _, cursor := range p {
		c = cursor.Append(c)
	}
	return c
}

func (c cursors) unpack() (p feed.Position) {
	for f := wire.NewFields(c); f.Len() > 0 && !f.CutOff(); {
		p = append(p, changelog.ReadCursor(&f))
	}
	return p
}

// reaches reports that c is nowhere before other.
func (c cursors) reaches(other cursors) bool {
	return slices.EqualFunc(c.unpack(), other.unpack(), func(a, b changelog.Cursor) bool { return a.Compare(b) >= 0 })
}

func (s *session) marshal() []byte {
	text, _ := json.Marshal(s) // it has only numbers, texts and lists
	return append([]byte{sessionVersion}, text...)
}

func parseSession(value []byte) (*session, error) {
	s := new(session)
	if len(value) == 0 || value[0] != sessionVersion || json.Unmarshal(value[1:], s) != nil {
		return nil, fmt.Errorf("realtime: the record of a session: %w", wire.ErrFields)
	}
	return s, nil
}

// RestoreSession returns the record of a session for a restored cluster, or nil if the session had ended
// by the time of the backup. Its client gets a gap from each shard, and goes on.
func RestoreSession(value []byte, backup, now time.Time) []byte {
	s, err := parseSession(value)
	if err != nil || s.idle(backup) > sessionLife {
		return nil
	}
	s.Starts, s.Former = nil, nil                 // they are positions in the old log
	s.Seen = now.Add(-streams.Linger).UnixMilli() // so its first poll renews the leases
	return s.marshal()
}

func (s *session) idle(now time.Time) time.Duration { return now.Sub(time.UnixMilli(s.Seen)) }

// subscriptions returns the channels of the session, with its former ones, and the kinds of the present ones.
func (s *session) subscriptions() (list []subscription, kinds changelog.Kinds) {
	starts := map[string]feed.Position{}
	for _, st := range s.Starts {
		position := st.Position.unpack()
		for _, name := range st.Channels {
			starts[name] = position
		}
	}
	for _, name := range s.Channels {
		if c, err := parseChannel(name, s.Agent); err == nil { // a newer release may know more channels
			list, kinds = append(list, subscription{channel: c, start: starts[name]}), kinds|c.Kind
		}
	}
	for _, f := range s.Former {
		from, until := f.Position.unpack(), f.Until.unpack()
		for _, name := range f.Channels {
			if c, err := parseChannel(name, s.Agent); err == nil {
				list = append(list, subscription{c, from, until})
			}
		}
	}
	return list, kinds
}

// edit is one change of a session. It travels between nodes.
type edit struct {
	Revision    uint64   `json:"revision"` // of the session afterwards
	Create      *session `json:"create,omitempty"`
	Delete      bool     `json:"delete,omitempty"`
	Holder      uint64   `json:"holder,omitempty"`
	Subscribe   []string `json:"subscribe,omitempty"` // from Position on
	Unsubscribe []string `json:"unsubscribe,omitempty"`
	Advance     uint64   `json:"advance,omitempty"` // to Position, if the session still has this revision
	Position    cursors  `json:"position,omitempty"`
}

// errChanged says that a session was edited after it was read.
var errChanged = backend.Refuse(backend.ErrConflict, "The session has changed.")

var errTooManyChannels = backend.Refuse(backend.ErrUnprocessable, "A session has at most %d channels.", maxChannels)

// apply carries an edit out. It may be repeated.
func (s *session) apply(e *edit, now time.Time) error {
	switch {
	case s.Revision == e.Revision:
		return nil
	case e.Advance != 0 && e.Advance != s.Revision:
		return errChanged
	case e.Advance != 0:
		s.Position = e.Position
	case e.Holder != 0:
		s.Holder = e.Holder
	}
	for _, name := range e.Subscribe {
		s.subscribe(name, e.Position)
	}
	if len(s.Channels) > maxChannels {
		return errTooManyChannels
	}
	leaves := func(name string) bool { return slices.Contains(e.Unsubscribe, name) }
	for _, name := range s.Channels {
		if leaves(name) {
			s.rememberFormer(name)
		}
	}
	if s.Channels = slices.DeleteFunc(s.Channels, leaves); len(s.Channels) == 0 {
		s.Position, s.Former = nil, nil
	}
	for i := range s.Starts {
		s.Starts[i].Channels = slices.DeleteFunc(s.Starts[i].Channels, leaves)
	}
	s.Starts = slices.DeleteFunc(s.Starts, func(st start) bool { return len(st.Channels) == 0 || s.Position.reaches(st.Position) })
	s.Former = slices.DeleteFunc(s.Former, func(f former) bool { return s.Position.reaches(f.Until) })
	s.Revision, s.Seen = e.Revision, now.UnixMilli()
	return nil
}

func (s *session) subscribe(name string, from cursors) {
	if slices.Contains(s.Channels, name) {
		return
	}
	if s.Channels = append(s.Channels, name); s.Position == nil {
		s.Position = from
	}
	if n := len(s.Starts); n == 0 || n < maxStarts && !slices.Equal(s.Starts[n-1].Position, from) {
		s.Starts = append(s.Starts, start{Position: from})
	}
	last := &s.Starts[len(s.Starts)-1]
	last.Channels = append(last.Channels, name)
}

// rememberFormer notes a channel that is being unsubscribed, if others have started after it.
func (s *session) rememberFormer(name string) {
	count := 0
	for _, f := range s.Former {
		count += len(f.Channels)
	}
	i := slices.IndexFunc(s.Starts, func(st start) bool { return slices.Contains(st.Channels, name) })
	if i == len(s.Starts)-1 || count >= maxChannels {
		return
	}
	f := former{Until: s.Starts[len(s.Starts)-1].Position}
	if i >= 0 {
		f.Position = s.Starts[i].Position
	}
	n := len(s.Former)
	switch {
	case n > 0 && slices.Equal(s.Former[n-1].Position, f.Position) && slices.Equal(s.Former[n-1].Until, f.Until):
	case n < maxStarts:
		s.Former = append(s.Former, f)
	default: // the last entry grows, which may deliver a change from before its subscription
		s.Former[n-1].Position, s.Former[n-1].Until = nil, f.Until
	}
	last := &s.Former[len(s.Former)-1]
	last.Channels = append(last.Channels, name)
}
