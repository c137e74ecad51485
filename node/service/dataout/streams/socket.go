package streams

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/coder/websocket"

	"dormouse/node/api"
)

const (
	// pingInterval is how often the server sends a ping on a WebSocket, to which the client must
	// respond.
	pingInterval = 30 * time.Second
	// closeTimeout is how long a client may take to respond to a WebSocket close frame.
	closeTimeout = time.Second
	// maxCloseReason is the maximum length of the reason in a WebSocket close frame, in bytes (RFC 6455
	// section 5.5).
	maxCloseReason = 123
)

// Socket is the server side of a WebSocket connection that carries text messages. Write may be called
// concurrently, also while the socket is being closed.
type Socket struct {
	conn *websocket.Conn
	// io is the context for reads and writes, and ends when the socket is closed. The stream's own
	// context cannot be used, because the WebSocket library drops the connection when the context of a
	// read or write ends, and the close frame with the reason could then not be sent.
	io     context.Context
	cancel context.CancelFunc
}

// CheckUpgrade returns api.ErrBadRequest unless r is a request to open a WebSocket.
func CheckUpgrade(r *http.Request) error {
	if r.Method != http.MethodGet || !strings.EqualFold(r.Header.Get("Upgrade"), "websocket") {
		return api.Refuse(api.ErrBadRequest, "This URL accepts only WebSocket connections: send a GET request with the header Upgrade: websocket.")
	}
	return nil
}

// Accept completes the WebSocket opening handshake and returns the socket. If the handshake fails,
// Accept writes the error response and returns false. The caller must already have checked the
// request's origin. The socket accepts messages of at most limit bytes. When ctx ends, the socket is
// closed, and the client is told the context's cause.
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

// supervise pings the client periodically, and closes the socket when a ping fails or ctx ends.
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

// close sends a WebSocket close frame whose status and reason describe cause, and waits at most
// closeTimeout for the client's response.
func (s *Socket) close(cause error) {
	defer s.cancel()
	defer time.AfterFunc(closeTimeout, s.cancel).Stop()
	verdict, reason := api.Judge(cause)
	status := websocket.StatusPolicyViolation
	switch {
	case errors.Is(cause, context.Canceled):
		status = websocket.StatusNormalClosure
		reason = ""
	case errors.Is(cause, ErrStopping):
		status = websocket.StatusGoingAway
	case verdict.Retry != "" || verdict.Kind == nil:
		status = websocket.StatusTryAgainLater
	}
	_ = s.conn.Close(status, strings.ToValidUTF8(reason[:min(len(reason), maxCloseReason)], "")) // the client may already have disconnected
}

// Closed returns a channel that is closed when the WebSocket has been closed.
func (s *Socket) Closed() <-chan struct{} { return s.io.Done() }

// Read returns the next message from the client. The caller must keep calling Read, because the
// responses to pings are processed only during a read.
func (s *Socket) Read() ([]byte, error) {
	_, text, err := s.conn.Read(s.io)
	return text, err
}

// Write sends a text message to the client. It closes the socket if the client does not accept the
// message within WriteTimeout.
func (s *Socket) Write(text []byte) error {
	ctx, cancel := context.WithTimeout(s.io, WriteTimeout)
	defer cancel()
	return s.conn.Write(ctx, websocket.MessageText, text)
}
