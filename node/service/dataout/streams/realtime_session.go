package streams

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/dataout/feed"
)

const (
	// maxChannels is the maximum number of channels to which one session can subscribe.
	maxChannels = 500
	// maxStarts limits how many log positions a Bayeux session stores for recently subscribed channels
	// (session.Starts), and for recently unsubscribed channels (session.Former). When a list is full, further
	// channels share its last entry.
	maxStarts = 16
	// sessionLife is how long a Bayeux session is kept after its last connect request. It is long because
	// CometD clients do not resubscribe in a new session. Changes are logged for an idle session for a
	// shorter time than this, so a client that returns late is told that it has missed changes, and then
	// continues.
	sessionLife = time.Hour
	// touchInterval is how often a connected session records that it is still in use.
	touchInterval = time.Minute

	sessionVersion     = 1
	userLen, secretLen = 8, 16 // sizes of the parts of a clientID, in bytes
)

// clientID identifies a Bayeux session, and determines the shard in which it is stored. It must be kept
// secret, because it is all that a WebSocket client needs to resume the session.
type clientID struct {
	user   [userLen]byte // a hash of the user; selects the shard, so that a user's sessions can be counted
	secret [secretLen]byte
	tenant string // the tenant's ID in the API
}

func newClientID(who *Identity) clientID {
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

// key returns the storage key of the session's record. The key contains only a hash of the client ID's
// secret.
func (id clientID) key() []byte {
	sum := sha256.Sum256(id.secret[:])
	return slices.Concat(tenantPrefix(access.Stored(id.tenant)), id.user[:], sum[:secretLen])
}

func tenantPrefix(stored string) []byte { return append([]byte(stored), 0) }

// session is the stored state of a Bayeux client (docs/formats/realtime.md).
type session struct {
	Grant    Grant    `json:"grant"`
	Agent    bool     `json:"agent,omitempty"`  // the session was opened at /notification/operations
	Socket   bool     `json:"socket,omitempty"` // the handshake was made over a WebSocket
	Holder   uint64   `json:"holder,omitempty"` // identifies the WebSocket that receives the messages
	Revision uint64   `json:"revision"`         // a random number that changes with every edit
	Seen     int64    `json:"seen"`             // time of the last edit, in Unix milliseconds
	Channels []string `json:"channels,omitempty"`
	Position cursors  `json:"position,omitempty"` // the log position after the delivered messages; nil without channels
	Starts   []start  `json:"starts,omitempty"`
	Former   []former `json:"former,omitempty"`
}

// former records Bayeux channels from which a client has unsubscribed, and the range of the change log that
// they covered. It lets a client replace one channel with another without losing changes. An undelivered
// change that an old channel selected is still delivered on any matching channel that the client subscribed
// to before unsubscribing.
type former struct {
	start         // an empty Position covers all changes that have not been delivered yet
	Until cursors `json:"until"` // the latest start of any channel at the time of unsubscribing
}

// start records the change log position at which a Bayeux client subscribed to some channels, so that these
// channels deliver only later changes. The record is dropped once the session has read past that position.
type start struct {
	Position cursors  `json:"position"`
	Channels []string `json:"channels"`
}

// cursors is the compact binary encoding of a feed.Position.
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

// reaches reports whether the position c is at or after other in every shard.
func (c cursors) reaches(other cursors) bool {
	return slices.EqualFunc(c.unpack(), other.unpack(), func(a, b changelog.Cursor) bool { return a.Compare(b) >= 0 })
}

func (s *session) marshal() []byte {
	text, _ := json.Marshal(s) // cannot fail, because a session has only numbers, strings and lists
	return append([]byte{sessionVersion}, text...)
}

func parseSession(value []byte) (*session, error) {
	s := new(session)
	if len(value) == 0 || value[0] != sessionVersion || json.Unmarshal(value[1:], s) != nil {
		return nil, fmt.Errorf("cannot decode the stored record of a session: %w", wire.ErrFields)
	}
	return s, nil
}

// RestoreSession converts a Bayeux session record from a backup for use in the restored cluster. It returns
// nil if the session had already expired at the time of the backup. When the session's client returns, it is
// told for each shard that changes may be missing, and then receives new changes.
func RestoreSession(value []byte, backup, now time.Time) []byte {
	s, err := parseSession(value)
	if err != nil || s.idle(backup) > sessionLife {
		return nil
	}
	// These are positions in the old cluster's log.
	s.Starts = nil
	s.Former = nil
	s.Seen = now.Add(-Linger).UnixMilli() // makes the first poll renew the leases
	return s.marshal()
}

func (s *session) idle(now time.Time) time.Duration { return now.Sub(time.UnixMilli(s.Seen)) }

// subscriptions returns the Bayeux session's current subscriptions, followed by the ended subscriptions in
// s.Former. The result kinds covers only the current subscriptions, and is the set of kinds of changes that
// they select.
func (s *session) subscriptions() (list []subscription, kinds changelog.Kinds) {
	starts := map[string]feed.Position{}
	for _, st := range s.Starts {
		position := st.Position.unpack()
		for _, name := range st.Channels {
			starts[name] = position
		}
	}
	for _, name := range s.Channels {
		if c, err := parseChannel(name, s.Agent); err == nil { // skip channels that only a newer release supports
			list = append(list, subscription{channel: c, start: starts[name]})
			kinds = kinds | c.Kind
		}
	}
	for _, f := range s.Former {
		from := f.Position.unpack()
		until := f.Until.unpack()
		for _, name := range f.Channels {
			if c, err := parseChannel(name, s.Agent); err == nil {
				list = append(list, subscription{c, from, until})
			}
		}
	}
	return list, kinds
}

// edit describes one change to a session. It is sent to the leader of the session's shard, which may be
// another node.
type edit struct {
	Revision    uint64   `json:"revision"` // the session's revision after this edit
	Create      *session `json:"create,omitempty"`
	Delete      bool     `json:"delete,omitempty"`
	Holder      uint64   `json:"holder,omitempty"`
	Subscribe   []string `json:"subscribe,omitempty"` // channels to add, starting at Position
	Unsubscribe []string `json:"unsubscribe,omitempty"`
	Advance     uint64   `json:"advance,omitempty"` // if the session still has this revision, advance it to Position
	Position    cursors  `json:"position,omitempty"`
}

// errChanged reports that a session was changed after the caller had read it.
var errChanged = api.Refuse(api.ErrConflict, "Another request changed the realtime session in the meantime.")

var errTooManyChannels = api.Refuse(api.ErrUnprocessable, "A session cannot subscribe to more than %d channels.", maxChannels)

// apply applies an edit to the session. Applying the same edit twice in a row has no further effect, so
// the call can be retried.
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
	s.Channels = slices.DeleteFunc(s.Channels, leaves)
	if len(s.Channels) == 0 {
		s.Position = nil
		s.Former = nil
	}
	for i := range s.Starts {
		s.Starts[i].Channels = slices.DeleteFunc(s.Starts[i].Channels, leaves)
	}
	s.Starts = slices.DeleteFunc(s.Starts, func(st start) bool { return len(st.Channels) == 0 || s.Position.reaches(st.Position) })
	s.Former = slices.DeleteFunc(s.Former, func(f former) bool { return s.Position.reaches(f.Until) })
	s.Revision = e.Revision
	s.Seen = now.UnixMilli()
	return nil
}

// subscribe adds a channel to the Bayeux session. The channel delivers the changes that follow the given log
// position. If the session already has the channel, subscribe does nothing.
func (s *session) subscribe(name string, from cursors) {
	if slices.Contains(s.Channels, name) {
		return
	}
	s.Channels = append(s.Channels, name)
	if s.Position == nil {
		s.Position = from
	}
	if n := len(s.Starts); n == 0 || n < maxStarts && !slices.Equal(s.Starts[n-1].Position, from) {
		s.Starts = append(s.Starts, start{Position: from})
	}
	last := &s.Starts[len(s.Starts)-1]
	last.Channels = append(last.Channels, name)
}

// rememberFormer records in s.Former a channel from which the client is unsubscribing, so that a channel that
// replaces it can deliver its pending changes. It records nothing unless the client has subscribed to another
// channel at a later log position.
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
	default: // the list is full, so extend its last entry; this may deliver a change from before its subscription
		s.Former[n-1].Position = nil
		s.Former[n-1].Until = f.Until
	}
	last := &s.Former[len(s.Former)-1]
	last.Channels = append(last.Channels, name)
}
