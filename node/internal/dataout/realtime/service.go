// Package realtime is the platform's realtime notifications: Bayeux 1.0, by long-polling and over
// WebSocket.
//
// A session is one record in a shard, with its user, its channels and its position in the log of
// changes. So every node can serve every request of a session, and the session outlives a restart.
// The position is committed before messages are sent. Bayeux has no acknowledgements, so a client
// loses the messages that were under way when its connection broke, and no others.
package realtime

import (
	"context"
	"errors"
	"sync"
	"time"

	"dormouse/actors/access"
	"dormouse/actors/endpoint"
	"dormouse/internal/changelog"
	"dormouse/node/backend"
	"dormouse/node/internal/dataout/feed"
	"dormouse/node/internal/dataout/streams"
	"dormouse/node/owner"
)

// The addresses of the two kinds of sessions.
const (
	Path      = "/notification/realtime"
	AgentPath = "/notification/operations"
	OlderPath = "/cep/realtime" // the same as Path, for older clients
)

// requestTimeout bounds the work for one request, but for the waiting of a connect.
const requestTimeout = 20 * time.Second

// Options are all mandatory.
type Options struct {
	Door *owner.Door
	// State reads all shards, wherever they are led.
	State endpoint.State
	Hub   *streams.Hub
}

// Service serves the sessions of all tenants. Its methods may be called concurrently.
type Service struct {
	*shared
	tenant string // for which a method of package owner runs
}

type shared struct {
	o         Options
	env       *endpoint.Env
	sweeper   *owner.Runner
	locks     []chan struct{} // by shard; see write
	edits     editSignals
	strangers strangers
}

// New makes the service.
func New(o Options) *Service {
	s := &Service{shared: &shared{o: o, env: o.Door.Env}}
	for range s.env.Shards {
		s.locks = append(s.locks, make(chan struct{}, 1))
	}
	s.sweeper = o.Door.NewRunner("old realtime sessions cannot be deleted", s.sweep)
	s.sweeper.Delay = time.Minute
	return s
}

// Run deletes the sessions that have ended, until ctx is done.
func (s *Service) Run(ctx context.Context) { s.sweeper.Run(ctx) }

// Door implements owner.Service.
func (s *Service) Door() (*owner.Door, string) { return s.o.Door, s.tenant }

// In implements owner.Service.
func (s *Service) In(tenant string) *Service { return &Service{s.shared, tenant} }

// Hub returns the hub whose grants the service takes.
func (s *Service) Hub() *streams.Hub { return s.o.Hub }

// client is who sends a request.
type client struct {
	grant         streams.Grant
	agent, socket bool
	// end is the end of the log during this request, once endKinds were logged. So a request with
	// many subscribes does not ask the shards for each.
	end      cursors
	endKinds changelog.Kinds
}

// Answer returns the reply to a long-polling request. agent says that it came to AgentPath. It reads
// the body only once the request has a place among the streams.
func (s *Service) Answer(ctx context.Context, g streams.Grant, agent bool, readBody func() ([]byte, error)) ([]byte, error) {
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
		} else { // it must not hold the other replies back
			replies, connected = append(replies, s.connect(ctx, c, q, 0)...), true
		}
	}
	return joinMessages(replies...), nil
}

// connect returns the messages that are due within the time, and then the reply.
func (s *Service) connect(ctx context.Context, c *client, q *request, hold time.Duration) [][]byte {
	var messages [][]byte
	id, err := parseClientID(q.ClientID)
	if err == nil {
		messages, err = s.poll(ctx, c, id, 0, hold)
	}
	return append(messages, q.answer(err))
}

// handle carries a request out. It sets the ClientID of a handshake, and only checks a connect.
func (s *Service) handle(ctx context.Context, c *client, q *request) error {
	if q.Channel == metaHandshake {
		id := newClientID(&c.grant.Identity)
		err := s.edit(ctx, id, edit{Create: &session{Grant: c.grant, Agent: c.agent, Socket: c.socket}})
		if q.ClientID = ""; err == nil {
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
	return access.Forbid("clients cannot publish")
}

// loadOwn reads a session that belongs to the client. To others it is unknown.
func (s *Service) loadOwn(c *client, id clientID) (*session, error) {
	stored, err := s.load(id)
	if err == nil && (stored.Grant.Identity != c.grant.Identity || stored.Agent != c.agent) {
		return nil, errUnknownClient
	}
	return stored, err
}

// permit refuses a client that may not read the kinds now.
func (s *Service) permit(c *client, kinds changelog.Kinds) error {
	by, err := s.o.Hub.Check(&c.grant)
	if err != nil {
		return err
	}
	return by.Must(feed.ReadPermissions(kinds))
}

func (s *Service) subscribe(ctx context.Context, c *client, id clientID, q *request) error {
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
			e.Subscribe, kinds = append(e.Subscribe, name), kinds|ch.Kind
		}
	}
	if len(names) > maxChannels {
		return errTooManyChannels
	}
	if err := s.permit(c, kinds); err != nil || kinds == 0 {
		return err
	}
	if kinds&^c.endKinds != 0 {
		end, err := s.o.Hub.Begin(ctx, c.grant.Identity, kinds)
		if err != nil {
			return err
		}
		c.end, c.endKinds = packPosition(end), c.endKinds|kinds
	}
	e.Position = c.end
	return s.edit(ctx, id, e)
}

// editSignals wake the polls of sessions that are edited at this node. Sessions share them.
type editSignals struct {
	mu     sync.Mutex // guards what follows
	next   [256]context.Context
	cancel [256]context.CancelFunc
}

// watch returns a context that the next edit of the session ends, or that of some other session.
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

// isChanged recognises errChanged, also from another node.
func isChanged(err error) bool { return errors.Is(err, backend.ErrConflict) }
