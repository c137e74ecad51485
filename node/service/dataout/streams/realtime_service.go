package streams

import (
	"context"
	"errors"
	"sync"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/nodeenv"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/service/dataout/feed"
)

// These constants are the URL paths of the Bayeux endpoints. RealtimePath serves ordinary sessions, and
// AgentPath serves device agents that wait for operations.
const (
	RealtimePath      = "/notification/realtime"
	AgentPath         = "/notification/operations"
	OlderRealtimePath = "/cep/realtime" // an alias of RealtimePath for older clients
)

// requestTimeout limits the time to process one request, excluding the time that a /meta/connect
// request waits for messages.
const requestTimeout = 20 * time.Second

// RealtimeOptions holds the dependencies of Realtime. All fields are required.
type RealtimeOptions struct {
	Door *owner.Door
	// State reads any shard, regardless of which node is its leader.
	State wire.Reader
	Hub   *Hub
}

// Realtime serves the Bayeux sessions of all tenants. Its methods may be called concurrently.
type Realtime struct {
	*shared
	tenant string // the tenant on whose behalf calls to shard leaders run
}

type shared struct {
	o         RealtimeOptions
	env       *nodeenv.Base
	sweeper   *owner.Runner
	locks     []chan struct{} // one lock per shard; see write
	edits     editSignals
	strangers unauthenticatedSockets
}

// NewRealtime returns a realtime notification service with the given dependencies.
func NewRealtime(o RealtimeOptions) *Realtime {
	s := &Realtime{shared: &shared{o: o, env: &o.Door.Env.Base}}
	for range s.env.Shards {
		s.locks = append(s.locks, make(chan struct{}, 1))
	}
	s.sweeper = o.Door.NewMaintenance(owner.Task{Name: "realtime-session-expiry", Every: sessionLife, Delay: time.Minute}, s.sweep)
	return s
}

// Run periodically deletes expired Bayeux sessions until ctx is done.
func (s *Realtime) Run(ctx context.Context) { s.sweeper.Run(ctx) }

// Door implements owner.Service.
func (s *Realtime) Door() (*owner.Door, string) { return s.o.Door, s.tenant }

// In implements owner.Service.
func (s *Realtime) In(tenant string) *Realtime { return &Realtime{s.shared, tenant} }

// Hub returns the Hub that issues and checks the grants (authorizations) that the service
// accepts.
func (s *Realtime) Hub() *Hub { return s.o.Hub }

// client describes the sender of a Bayeux request: its login, and the endpoint and transport that it
// uses.
type client struct {
	grant         Grant
	agent, socket bool
	// end caches the end of the change log for the current request, as read after the shards had
	// started to log endKinds. A request with many subscribe messages then does not query the shards
	// for each of them.
	end      cursors
	endKinds changelog.Kinds
}

// Answer processes a long-polling Bayeux request and returns the response body. The argument agent is true if
// the request was sent to AgentPath. Answer calls readBody only after the request has passed the login check
// and the limit on open streams (see Hub.Admit).
func (s *Realtime) Answer(ctx context.Context, g Grant, agent bool, readBody func() ([]byte, error)) ([]byte, error) {
	ctx, release, err := s.o.Hub.Admit(ctx, g, 0)
	if err != nil {
		return nil, err
	}
	defer release()
	body, err := readBody()
	if err != nil {
		return nil, err
	}
	requests, err := parseRequests(body)
	if err != nil {
		return nil, err
	}
	c := &client{grant: g, agent: agent}
	if q := &requests[0]; len(requests) == 1 && q.Channel == metaConnect {
		return joinMessages(s.connect(ctx, c, q, q.hold())...), nil
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	var replies [][]byte
	for i, connected := 0, false; i < len(requests); i++ {
		if q := &requests[i]; q.Channel != metaConnect || connected {
			replies = append(replies, q.answer(s.handle(ctx, c, q)))
		} else { // respond to the connect immediately, so that it does not delay the other responses
			replies = append(replies, s.connect(ctx, c, q, 0)...)
			connected = true
		}
	}
	return joinMessages(replies...), nil
}

// connect handles a Bayeux /meta/connect request, which waits for messages for at most the duration hold. It
// returns the session's pending messages, followed by the response to the request.
func (s *Realtime) connect(ctx context.Context, c *client, q *request, hold time.Duration) [][]byte {
	var messages [][]byte
	id, err := parseClientID(q.ClientID)
	if err == nil {
		messages, err = s.poll(ctx, c, id, 0, hold)
	}
	return append(messages, q.answer(err))
}

// handle executes one Bayeux request. For a handshake, it creates a session and stores its ID in
// q.ClientID. For a connect, it only checks that the session is valid, and does not wait for messages.
func (s *Realtime) handle(ctx context.Context, c *client, q *request) error {
	if q.Channel == metaHandshake {
		id := newClientID(&c.grant.Identity)
		err := s.edit(ctx, id, edit{Create: &session{Grant: c.grant, Agent: c.agent, Socket: c.socket}})
		q.ClientID = ""
		if err == nil {
			q.ClientID = id.String()
		}
		return err
	}
	id, err := parseClientID(q.ClientID)
	if err == nil {
		_, err = s.loadOwn(c, id)
	}
	if err != nil {
		return err
	}
	switch q.Channel {
	case metaConnect:
		return nil
	case metaDisconnect:
		return s.edit(ctx, id, edit{Delete: true})
	case metaSubscribe:
		return s.subscribe(ctx, c, id, q)
	case metaUnsubscribe:
		names, err := q.channels()
		if err != nil {
			return err
		}
		return s.edit(ctx, id, edit{Unsubscribe: names})
	}
	return access.Forbid("clients cannot publish messages to realtime channels")
}

// loadOwn loads the Bayeux session with the given ID on behalf of client c. It returns errUnknownClient if
// the session belongs to another user, or was opened at a different URL (RealtimePath or AgentPath) than c is using.
func (s *Realtime) loadOwn(c *client, id clientID) (*session, error) {
	stored, err := s.load(id)
	if err == nil && (stored.Grant.Identity != c.grant.Identity || stored.Agent != c.agent) {
		return nil, errUnknownClient
	}
	return stored, err
}

// checkPermission returns an error unless the client's login is still valid and currently allows it to read the
// given kinds of changes.
func (s *Realtime) checkPermission(c *client, kinds changelog.Kinds) error {
	by, err := s.o.Hub.Check(&c.grant)
	if err != nil {
		return err
	}
	return by.Must(feed.ReadPermissions(kinds))
}

// subscribe handles a /meta/subscribe request. It adds the requested channels to the session, starting
// at the current end of the change log.
func (s *Realtime) subscribe(ctx context.Context, c *client, id clientID, q *request) error {
	names, err := q.channels()
	if err != nil {
		return err
	}
	var e edit
	var kinds changelog.Kinds
	for _, name := range names {
		ch, err := parseChannel(name, c.agent)
		if err != nil {
			return err
		}
		if ch.Kind != 0 {
			e.Subscribe = append(e.Subscribe, name)
			kinds = kinds | ch.Kind
		}
	}
	if len(names) > maxChannels {
		return errTooManyChannels
	}
	if err := s.checkPermission(c, kinds); err != nil || kinds == 0 {
		return err
	}
	if kinds&^c.endKinds != 0 {
		end, err := s.o.Hub.Begin(ctx, c.grant.Identity, kinds)
		if err != nil {
			return err
		}
		c.end = packPosition(end)
		c.endKinds = c.endKinds | kinds
	}
	e.Position = c.end
	return s.edit(ctx, id, e)
}

// editSignals wakes waiting polls when their session is changed through this node. Sessions are hashed
// onto 256 signals, so several sessions can share a signal.
type editSignals struct {
	mu     sync.Mutex // guards the following fields
	next   [256]context.Context
	cancel [256]context.CancelFunc
}

// watch returns a context that is cancelled by the next change to the session. A change to another
// session that shares the same signal also cancels it.
func (e *editSignals) watch(id clientID) context.Context {
	e.mu.Lock()
	defer e.mu.Unlock()
	i := id.secret[0]
	if e.next[i] == nil {
		e.next[i], e.cancel[i] = context.WithCancel(context.Background())
	}
	return e.next[i]
}

func (e *editSignals) announce(id clientID) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if i := id.secret[0]; e.next[i] != nil {
		e.cancel[i]()
		e.next[i] = nil
	}
}

// isChanged reports whether err is errChanged, even if the error was returned by another node.
func isChanged(err error) bool { return errors.Is(err, api.ErrConflict) }
