package streams

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/coder/websocket"

	"dormouse/node/backend"
)

const (
	// pingInterval is how often a socket must answer a ping.
	pingInterval = 30 * time.Second
	// closeTimeout is how long a client may take to answer the close frame.
	closeTimeout = time.Second
	// maxCloseReason bounds the text of a close frame, in bytes (RFC 6455, 5.5).
	maxCloseReason = 123
)

// Socket is a WebSocket that carries text. Write and Close may be called concurrently.
type Socket struct {
	conn *websocket.Conn
	// io ends when the socket is closed. The library drops the connection when the context of a
	// read or write ends, so these do not use the stream's: Close could not send its reason.
	io     context.Context
	cancel context.CancelFunc
}

// CheckUpgrade refuses a request that does not ask for a WebSocket.
func CheckUpgrade(r *http.Request) error {
	if r.Method != http.MethodGet || !strings.EqualFold(r.Header.Get("Upgrade"), "websocket") {
		return backend.Refuse(backend.ErrBadRequest, "A GET of this address must open a WebSocket.")
	}
	return nil
}

// Accept answers the opening handshake, or its faults; ok is false for those. The caller has checked
// the origin. The socket is closed with the cause when ctx ends. It reads messages of at most limit
// bytes.
func Accept(ctx context.Context, w http.ResponseWriter, r *http.Request, limit int64) (s *Socket, ok bool) {
	conn, err := websocket.Accept(w, r, &websocket.AcceptOptions{InsecureSkipVerify: true})
	if err != nil {
		return nil, false
	}
	conn.SetReadLimit(limit)
	s = &Socket{conn: conn}
	s.io, s.cancel = context.WithCancel(context.Background())
	go s.supervise(ctx)
	return s, true
}

// supervise pings the client, and closes the socket when ctx ends.
func (s *Socket) supervise(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			s.close(context.Cause(ctx))
			return
		case <-time.After(pingInterval):
			go func() {
				ctx, cancel := context.WithTimeout(s.io, WriteTimeout)
				defer cancel()
				if s.conn.Ping(ctx) != nil {
					s.cancel()
				}
			}()
		}
	}
}

func (s *Socket) close(cause error) {
	defer s.cancel()
	defer time.AfterFunc(closeTimeout, s.cancel).Stop()
	verdict, reason := backend.Judge(cause)
	status := websocket.StatusPolicyViolation
	switch {
	case errors.Is(cause, context.Canceled):
		status, reason = websocket.StatusNormalClosure, ""
	case errors.Is(cause, ErrStopping):
		status = websocket.StatusGoingAway
	case verdict.Retry != "" || verdict.Kind == nil:
		status = websocket.StatusTryAgainLater
	}
	_ = s.conn.Close(status, strings.ToValidUTF8(reason[:min(len(reason), maxCloseReason)], "")) // the client may be gone
}

// Closed is closed when the socket is.
func (s *Socket) Closed() <-chan struct{} { return s.io.Done() }

// Read returns the next message. Somebody must always read, or pings get no answer.
func (s *Socket) Read() ([]byte, error) {
	_, text, err := s.conn.Read(s.io)
	return text, err
}

// Write sends a message. It closes the socket if the client takes longer than WriteTimeout.
func (s *Socket) Write(text []byte) error {
	ctx, cancel := context.WithTimeout(s.io, WriteTimeout)
	defer cancel()
	return s.conn.Write(ctx, websocket.MessageText, text)
}
