package realtime

import (
	"context"
	"errors"
	"math/rand/v2"
	"net/http"
	"net/netip"
	"sync"
	"time"

	"dormouse/actors/access"
	"dormouse/node/backend"
	"dormouse/node/internal/dataout/streams"
)

// A socket has no login until its handshake.
const (
	maxStrangers         = 256 // such sockets at a node
	maxStrangersOfSource = 64  // of them, from one address
	loginTimeout         = 10 * time.Second
)

var errNoLogin = backend.Refuse(access.ErrUnauthorized, "A socket must log in by its handshake, within %v.", loginTimeout)

// strangers counts the sockets without a login.
type strangers struct {
	mu       sync.Mutex // guards what follows
	total    int
	bySource map[netip.Addr]int
}

// admit counts a socket until leave is called, which may be repeated.
func (s *strangers) admit(source netip.Addr) (leave func(), err error) {
	if source.Is6() { // one host has a whole /64
		network, _ := source.Prefix(64)
		source = network.Addr()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.total >= maxStrangers || s.bySource[source] >= maxStrangersOfSource {
		return nil, backend.Refuse(backend.ErrBusy, "Too many sockets have not logged in yet: try again.")
	}
	if s.bySource == nil {
		s.bySource = map[netip.Addr]int{}
	}
	s.total++
	s.bySource[source]++
	return sync.OnceFunc(func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.total--
		if s.bySource[source]--; s.bySource[source] == 0 {
			delete(s.bySource, source)
		}
	}), nil
}

// Peer is the other end of a socket.
type Peer struct {
	Agent  bool // it came to AgentPath
	Source netip.Addr
	// Login checks the credentials of a handshake, or else those of the HTTP request. It returns
	// ErrNoCredentials if there are none.
	Login func(context.Context, Credentials) (streams.Grant, error)
}

// ErrNoCredentials is an access.ErrUnauthorized.
var ErrNoCredentials = backend.Refuse(access.ErrUnauthorized, "The handshake has no login.")

// socket is the state of one WebSocket. The goroutine that reads owns the fields above mu.
type socket struct {
	*Service
	peer     Peer
	conn     *streams.Socket
	ctx      context.Context
	end      context.CancelCauseFunc
	loggedIn func() // it is no stranger any more

	client   *client // nil before the login
	release  func()  // of its place in the hub
	clientID string  // of the session that is pushed
	stopPush func()

	mu     sync.Mutex // guards what follows
	held   *request   // the connect that waits for its answer
	expiry *time.Timer
}

// ServeSocket serves a WebSocket until it ends. It returns an error only if it has written nothing.
func (s *Service) ServeSocket(w http.ResponseWriter, r *http.Request, peer Peer) error {
	if err := streams.CheckUpgrade(r); err != nil {
		return err
	}
	done, err := s.o.Hub.Enter()
	if err != nil {
		return err
	}
	defer done()
	leave, err := s.strangers.admit(peer.Source)
	if err != nil {
		return err
	}
	defer leave()
	closing, closeConn := context.WithCancelCause(context.Background())
	defer closeConn(nil)
	conn, ok := streams.Accept(closing, w, r, maxRequest)
	if !ok {
		return nil
	}
	k := &socket{Service: s, peer: peer, conn: conn, release: func() {}, stopPush: func() {}}
	k.ctx, k.end = context.WithCancelCause(context.Background())
	late := time.AfterFunc(loginTimeout, func() { k.end(errNoLogin) })
	k.loggedIn = func() {
		late.Stop()
		leave()
	}
	frames := make(chan []byte)
	go k.read(frames)
	for k.ctx.Err() == nil {
		select {
		case frame := <-frames:
			k.handleFrame(frame)
		case <-s.o.Hub.Running().Done():
			k.end(streams.ErrStopping)
		case <-k.ctx.Done():
		}
	}
	late.Stop()
	k.takeHeld(nil)
	// The push first sends what it has committed as delivered, unless the client is slow.
	slow := time.AfterFunc(time.Second, func() { closeConn(context.Cause(k.ctx)) })
	defer slow.Stop()
	k.stopPush()
	closeConn(context.Cause(k.ctx))
	<-conn.Closed()
	k.release()
	return nil
}

func (k *socket) read(frames chan<- []byte) {
	for {
		frame, err := k.conn.Read()
		if err != nil {
			k.end(nil)
			return
		}
		select {
		case frames <- frame:
		case <-k.ctx.Done():
		}
	}
}

func (k *socket) send(messages ...[]byte) {
	if len(messages) > 0 && k.conn.Write(joinMessages(messages...)) != nil {
		k.end(nil)
	}
}

func (k *socket) handleFrame(frame []byte) {
	requests, err := parseRequests(frame)
	if err != nil {
		k.end(err)
		return
	}
	ctx, cancel := context.WithTimeout(k.ctx, requestTimeout)
	defer cancel()
	if k.client != nil {
		k.client.endKinds = 0
	}
	for i := 0; i < len(requests) && k.ctx.Err() == nil; i++ {
		q := &requests[i]
		if err := k.login(ctx, q); err != nil {
			// One guess for each socket. A client that is told to shake hands again may use this one.
			if k.send(q.answer(err)); !errors.Is(err, errUnknownClient) {
				k.end(err)
			}
			continue
		}
		k.handleRequest(ctx, q)
	}
}

func (k *socket) handleRequest(ctx context.Context, q *request) {
	if q.Channel == metaDisconnect && q.ClientID == k.clientID {
		k.stopPush()
	}
	err := k.handle(ctx, k.client, q)
	if err == nil && q.Channel != metaDisconnect && q.Channel != metaHandshake && q.ClientID != k.clientID {
		defer k.startPush(q.ClientID) // after the reply
	}
	if q.Channel == metaConnect && err == nil && q.hold() > 0 {
		k.answerHeld(q, nil)
		return
	}
	k.send(q.answer(err))
	if q.Channel == metaDisconnect && err == nil {
		k.answerHeld(nil, nil)
	}
}

// login finds who the socket belongs to, at its first request and at each handshake.
func (k *socket) login(ctx context.Context, q *request) error {
	if k.client != nil && q.Channel != metaHandshake {
		return nil
	}
	g, err := k.peer.Login(ctx, q.Ext.Login)
	if errors.Is(err, ErrNoCredentials) && q.Channel != metaHandshake {
		g, err = k.resume(q.ClientID)
	}
	if err != nil {
		return err
	}
	k.stopPush()
	k.release()
	admitted, release, err := k.o.Hub.Admit(k.ctx, g, 0)
	if err != nil {
		return err
	}
	stop := context.AfterFunc(admitted, func() { k.end(context.Cause(admitted)) })
	k.client, k.release = &client{grant: g, agent: k.peer.Agent, socket: true}, func() {
		stop()
		release()
	}
	k.loggedIn()
	return nil
}

// resume returns the login of a session whose socket has broken. Clients send no credentials on the
// new one.
func (k *socket) resume(clientID string) (streams.Grant, error) {
	id, err := parseClientID(clientID)
	if err != nil {
		return streams.Grant{}, err
	}
	stored, err := k.load(id)
	if err != nil {
		return streams.Grant{}, err
	}
	if _, err := k.o.Hub.Check(&stored.Grant); !stored.Socket || streams.IsRefused(err) {
		return streams.Grant{}, errUnknownClient
	}
	return stored.Grant, nil
}

// startPush sends the messages of a session as they come, in place of any session before.
func (k *socket) startPush(clientID string) {
	k.stopPush()
	id, _ := parseClientID(clientID) // it was loaded
	ctx, cancel := context.WithCancel(k.ctx)
	done, c := make(chan struct{}), *k.client
	k.clientID, k.stopPush = clientID, func() {
		cancel()
		<-done
		k.clientID = ""
	}
	go func() {
		defer close(done)
		if err := k.push(ctx, &c, id); ctx.Err() == nil {
			k.answerHeld(nil, err)
			k.end(err)
		}
	}()
}

// push returns why it cannot go on.
func (k *socket) push(ctx context.Context, c *client, id clientID) error {
	holder := rand.Uint64() | 1
	err := k.edit(ctx, id, edit{Holder: holder})
	for err == nil {
		var messages [][]byte
		messages, err = k.poll(ctx, c, id, holder, defaultHold)
		k.send(messages...)
	}
	return err
}

// answerHeld answers the connect that waits, if there is one. next, unless nil, waits in its place.
func (k *socket) answerHeld(next *request, err error) {
	if q := k.takeHeld(next); q != nil {
		k.send(q.answer(err))
	}
}

func (k *socket) takeHeld(next *request) (q *request) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.expiry != nil {
		k.expiry.Stop()
	}
	if q, k.held = k.held, next; next != nil {
		k.expiry = time.AfterFunc(next.hold(), func() { k.answerHeld(nil, nil) })
	}
	return q
}
