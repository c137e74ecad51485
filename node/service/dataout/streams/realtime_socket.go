package streams

import (
	"context"
	"errors"
	"math/rand/v2"
	"net/http"
	"net/netip"
	"sync"
	"time"

	"dormouse/node/api"
	"dormouse/node/api/access"
)

// A WebSocket is unauthenticated until its Bayeux handshake. These constants limit the number and the
// lifetime of such sockets.
const (
	maxStrangers         = 256 // unauthenticated sockets per node
	maxStrangersOfSource = 64  // unauthenticated sockets per client address
	loginTimeout         = 10 * time.Second
)

var errNoLogin = api.Refuse(access.ErrUnauthorized, "A WebSocket client must authenticate in its Bayeux handshake within %v.", loginTimeout)

// unauthenticatedSockets counts the WebSockets that have not logged in yet, in total and per client address.
type unauthenticatedSockets struct {
	mu       sync.Mutex // guards the following fields
	total    int
	bySource map[netip.Addr]int
}

// admit counts a new unauthenticated WebSocket from the given client address, or returns api.ErrBusy if
// too many such sockets are open. The returned function leave removes the socket from the count, and is safe
// to call more than once.
func (s *unauthenticatedSockets) admit(source netip.Addr) (leave func(), err error) {
	if source.Is6() { // count by /64, because a single host can use the whole prefix
		network, _ := source.Prefix(64)
		source = network.Addr()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.total >= maxStrangers || s.bySource[source] >= maxStrangersOfSource {
		return nil, api.Refuse(api.ErrBusy, "Too many WebSocket connections are waiting to authenticate. Try again later.")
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
		s.bySource[source]--
		if s.bySource[source] == 0 {
			delete(s.bySource, source)
		}
	}), nil
}

// RealtimePeer describes the client that opens a WebSocket.
type RealtimePeer struct {
	Agent  bool // the client connected to AgentPath
	Source netip.Addr
	// Login authenticates the client with the credentials from its Bayeux handshake or, if there are
	// none, with those of the HTTP request. It returns ErrNoCredentials if neither has credentials.
	Login func(context.Context, RealtimeCredentials) (Grant, error)
}

// ErrNoCredentials reports that a WebSocket client has sent no credentials. It matches
// access.ErrUnauthorized.
var ErrNoCredentials = api.Refuse(access.ErrUnauthorized, "The handshake contains no credentials.")

// socket holds the state of one Bayeux WebSocket connection. The fields above mu belong to the
// goroutine that handles incoming messages.
type socket struct {
	*Realtime
	peer     RealtimePeer
	conn     *Socket
	ctx      context.Context
	end      context.CancelCauseFunc
	loggedIn func() // stops the login timeout and stops counting the socket as unauthenticated

	client   *client // nil until the client has logged in
	release  func()  // frees the socket's stream slot in the Hub
	clientID string  // the session whose messages are being pushed
	stopPush func()

	mu     sync.Mutex // guards the following fields
	held   *request   // the /meta/connect request whose response is being delayed
	expiry *time.Timer
}

// ServeSocket upgrades the request to a WebSocket and serves Bayeux on it until the connection ends. It
// returns an error only if it has not written a response.
func (s *Realtime) ServeSocket(w http.ResponseWriter, r *http.Request, peer RealtimePeer) error {
	if err := CheckUpgrade(r); err != nil {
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
	conn, ok := Accept(closing, w, r, maxRequest)
	if !ok {
		return nil
	}
	k := &socket{Realtime: s, peer: peer, conn: conn, release: func() {}, stopPush: func() {}}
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
			k.end(ErrStopping)
		case <-k.ctx.Done():
		}
	}
	late.Stop()
	k.takeHeld(nil)
	// Before closing, let the push goroutine send the messages that it has already committed as
	// delivered. Give a slow client at most one second.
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

// handleFrame authenticates and handles the Bayeux requests in one WebSocket message. It closes the
// socket if the message is malformed.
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
			// Close the socket after a failed login, so that each connection allows only one guess. A
			// client that is told to repeat its handshake may keep using this socket.
			k.send(q.answer(err))
			if !errors.Is(err, errUnknownClient) {
				k.end(err)
			}
			continue
		}
		k.handleRequest(ctx, q)
	}
}

// handleRequest executes one Bayeux request from an authenticated WebSocket and responds to it. The
// response to a connect request is delayed for its hold time.
func (k *socket) handleRequest(ctx context.Context, q *request) {
	if q.Channel == metaDisconnect && q.ClientID == k.clientID {
		k.stopPush()
	}
	err := k.handle(ctx, k.client, q)
	if err == nil && q.Channel != metaDisconnect && q.Channel != metaHandshake && q.ClientID != k.clientID {
		defer k.startPush(q.ClientID) // deferred so that the response is sent first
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

// login authenticates the WebSocket's client, and reserves one of the node's stream slots for it (see
// Hub.Admit). It does so for the socket's first request and for every Bayeux handshake, and does
// nothing for other requests.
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

// resume returns the stored login of a session whose previous WebSocket has disconnected. It is needed
// because clients send no credentials when they reconnect.
func (k *socket) resume(clientID string) (Grant, error) {
	id, err := parseClientID(clientID)
	if err != nil {
		return Grant{}, err
	}
	stored, err := k.load(id)
	if err != nil {
		return Grant{}, err
	}
	if _, err := k.o.Hub.Check(&stored.Grant); !stored.Socket || IsRefused(err) {
		return Grant{}, errUnknownClient
	}
	return stored.Grant, nil
}

// startPush starts a goroutine that sends a session's messages on the WebSocket as they arrive. It
// first stops pushing any previous session.
func (k *socket) startPush(clientID string) {
	k.stopPush()
	id, _ := parseClientID(clientID) // cannot fail, because the session has just been loaded
	ctx, cancel := context.WithCancel(k.ctx)
	done := make(chan struct{})
	c := *k.client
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

// push makes this WebSocket the holder of a session, and sends the session's messages until an error
// occurs. It returns that error.
func (k *socket) push(ctx context.Context, c *client, id clientID) error {
	holder := rand.Uint64() | 1
	err := k.edit(ctx, id, edit{Holder: holder})
	if err != nil {
		return err
	}
	for {
		var messages [][]byte
		messages, err = k.poll(ctx, c, id, holder, defaultHold)
		k.send(messages...)
		if err != nil {
			return err
		}
	}
}

// answerHeld responds to the /meta/connect request that the socket is holding open, if there is one. The
// response reports err, or success if err is nil. If the argument next is not nil, the socket holds that
// request open instead.
func (k *socket) answerHeld(next *request, err error) {
	if q := k.takeHeld(next); q != nil {
		k.send(q.answer(err))
	}
}

// takeHeld removes and returns the /meta/connect request that the socket is holding open, or nil if there is
// none. If the argument next is not nil, the socket holds that request open instead, and a timer responds to
// it when its timeout ends.
func (k *socket) takeHeld(next *request) (q *request) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.expiry != nil {
		k.expiry.Stop()
	}
	q = k.held
	k.held = next
	if next != nil {
		k.expiry = time.AfterFunc(next.hold(), func() { k.answerHeld(nil, nil) })
	}
	return q
}
