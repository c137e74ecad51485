package target

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"dormouse/node/core/outbound"
	"dormouse/node/service/dataout/feed"
)

// natsLanes is the maximum number of messages of one batch that can be waiting for their JetStream
// acknowledgement.
const natsLanes = 128

// These are the JetStream error codes that the NATS target handles specially.
const (
	natsMessageTooLarge jetstream.ErrorCode = 10054
	natsStoreFailed     jetstream.ErrorCode = 10077
)

func init() {
	targetTypes["nats"] = &targetType{
		fields:  "url user password token credentials topic format tls ca certificate key",
		schemes: []scheme{{"nats", "4222", false}, {"tls", "4222", true}},
		example: "nats://nats.example.com:4222",
		check:   checkNATS, open: openNATS,
	}
}

// checkNATS validates the login options, the subject template and the URL of a NATS target.
func checkNATS(c *Config) error {
	switch {
	case c.Password != "" && c.User == "":
		return fieldError("user", "is required when password is set")
	case c.Token != "" && c.User != "":
		return fieldError("token", "specify only one of user, token and credentials")
	case c.Credentials != "" && (c.User != "" || c.Token != ""):
		return fieldError("credentials", "specify only one of user, token and credentials")
	case c.Credentials != "" && !(strings.Contains(c.Credentials, "NATS USER JWT") && strings.Contains(c.Credentials, "NKEY SEED")):
		return fieldError("credentials", "must be the content of a NATS .creds file, including the user JWT and the NKey seed")
	}
	return c.checkBroker(natsSyntax)
}

// natsTarget is a Target that publishes messages to NATS JetStream and waits for the stream to
// acknowledge each message.
type natsTarget struct {
	*Config
	*redialer[jetstream.JetStream]
	env     Env
	subject template
	// idPrefix is the prefix of every Nats-Msg-Id header, and identifies the subscription and its
	// generation. A stream discards duplicate IDs across all its subjects, but must not discard a
	// message that another subscription also sends, or that this subscription resends after a rewind.
	idPrefix string
}

func openNATS(c *Config, env Env) Target {
	t := &natsTarget{Config: c, env: env, idPrefix: fmt.Sprintf("%s-%d-", appendLevel(nil, env.Subscription), env.Generation)}
	t.subject, _ = natsSyntax.parse(c.Topic)
	t.redialer = newRedialer(false, t.connectNATS)
	return t
}

// connectNATS connects to the NATS server and returns a JetStream client. It gives the client library a
// connection that is already open, so the library never dials by itself, even if the server announces
// other servers.
func (t *natsTarget) connectNATS(l *link) (jetstream.JetStream, error) {
	conn, err := t.dialNATS(l, t.env.Guard)
	if err != nil {
		return nil, err
	}
	options := []nats.Option{
		nats.SetCustomDialer(conn), nats.SkipHostLookup(), nats.NoReconnect(), nats.IgnoreDiscoveredServers(),
		nats.Name(t.env.clientName()), nats.Timeout(answerTimeout), nats.UserInfo(t.User, t.Password), nats.Token(t.Token),
		nats.ErrorHandler(func(_ *nats.Conn, _ *nats.Subscription, err error) { l.end(t.explainNATS(err)) }),
		nats.ClosedHandler(func(nc *nats.Conn) { l.end(t.explainNATS(cmp.Or(nc.LastError(), io.EOF))) }),
	}
	if t.tlsConfig() != nil {
		options = append(options, nats.Secure())
	}
	if t.Credentials != "" {
		options = append(options, nats.UserCredentialBytes([]byte(t.Credentials)))
	}
	nc, err := nats.Connect("nats://"+t.address(), options...)
	if err != nil {
		return nil, t.explainNATS(err)
	}
	context.AfterFunc(l.life, nc.Close)
	return jetstream.New(nc)
}

// dialNATS opens a connection to the NATS server, reads the unencrypted INFO line, and then performs the TLS
// handshake if TLS is configured. These steps are not left to the client library, because this package needs
// the decrypted stream to check the size of each incoming packet.
func (c *Config) dialNATS(l *link, guard *outbound.Guard) (*natsConn, error) {
	conn, err := guard.DialContext(l.life, "tcp", c.address())
	if err != nil {
		return nil, c.explain(err)
	}
	framed := newFramedConn(l.closeWithLink(conn), measureNATS)
	info, err := peekLine(framed.reader)
	config := c.tlsConfig()
	required := bytes.Contains(info, []byte(`"tls_required":true`))
	switch {
	case err != nil:
		return nil, c.explain(err)
	case !bytes.HasPrefix(info, []byte("INFO ")):
		return nil, errors.New("the server on this port is not a NATS server")
	case config == nil && required:
		return nil, errors.New("the server requires TLS: set tls to true")
	case config == nil:
		return &natsConn{framed, framed}, nil
	case !required && !bytes.Contains(info, []byte(`"tls_available":true`)):
		return nil, errNoTLS
	}
	secure := tls.Client(conn, config)
	if err := secure.HandshakeContext(l.life); err != nil {
		return nil, c.explain(err)
	}
	return &natsConn{secure, io.MultiReader(bytes.NewReader(info), newFramedConn(secure, measureNATS))}, nil
}

// natsConn is an open connection to a NATS server. It also serves as the client library's custom
// dialer, whose Dial method returns this same connection.
type natsConn struct {
	net.Conn
	reader io.Reader
}

func (c *natsConn) Read(p []byte) (int, error)            { return c.reader.Read(p) }
func (c *natsConn) Dial(string, string) (net.Conn, error) { return c, nil }
func (c *natsConn) SkipTLSHandshake() bool                { return true }

func (t *natsTarget) Send(ctx context.Context, batch []feed.Message) (int, error) {
	return t.use(ctx, func(ctx context.Context, l *link, js jetstream.JetStream) (int, error) {
		// Without a deadline, the library would apply its own of 5 seconds. This deadline is long
		// enough for the link's timeout to expire first.
		ctx, cancel := context.WithTimeout(ctx, answerTimeout*time.Duration(len(batch)+1))
		defer cancel()
		return sendInLanes(batch, natsLanes, func(m *feed.Message) error { return t.publish(ctx, l, js, m) })
	})
}

// publish publishes one message to JetStream and waits for the acknowledgement. It returns a
// *RefusedError if the message or its subject is too large.
func (t *natsTarget) publish(ctx context.Context, l *link, js jetstream.JetStream, m *feed.Message) error {
	subject, err := t.subject.expand(m)
	if err = cmp.Or(ctx.Err(), err); err != nil {
		return err
	}
	header := nats.Header{jetstream.MsgIDHeader: {t.idPrefix + m.ID}, "Content-Type": {t.contentType()}}
	for name, value := range t.attributes(m) {
		header.Set("ce-"+name, value)
	}
	defer l.startResponseTimer().Stop()
	payload := t.payload(m)
	_, err = js.PublishMsg(ctx, &nats.Msg{Subject: subject, Header: header, Data: payload})
	switch api, answered := errors.AsType[*jetstream.APIError](err); {
	case err == nil:
		return nil
	case errors.Is(err, nats.ErrMaxPayload):
		return &RefusedError{fmt.Sprintf("the message is too large: it has %d bytes without headers, and the server accepts at most %d bytes including headers", len(payload), js.Conn().MaxPayload()), 1}
	case errors.Is(err, jetstream.ErrNoStreamResponse):
		return fmt.Errorf("no JetStream stream is configured for the subject %s", t.excerpt(subject))
	case answered && api.ErrorCode == natsMessageTooLarge:
		return &RefusedError{fmt.Sprintf("the message has %d bytes, which is too large for the stream", len(payload)), 1}
	case answered && api.ErrorCode == natsStoreFailed:
		return errors.New(t.withExcerpt("the JetStream stream is full or cannot store messages", api.Description))
	case answered:
		return errors.New(t.withExcerpt("the JetStream stream did not accept the message", api.Description))
	}
	return t.explainNATS(err)
}

// explainNATS converts an error from the NATS client into an error message that an operator can
// understand.
func (c *Config) explainNATS(err error) error {
	switch {
	case errors.Is(err, nats.ErrAuthorization), errors.Is(err, nats.ErrAuthExpired), errors.Is(err, nats.ErrAuthRevoked):
		return errors.New("the server rejected the credentials")
	case errors.Is(err, nats.ErrPermissionViolation):
		_, what, _ := strings.Cut(err.Error(), " for ")
		return errors.New(c.withExcerpt("the user lacks a permission on the NATS server", what))
	case errors.Is(err, nats.ErrConnectionClosed):
		return errHungUp
	}
	return c.explain(err)
}
