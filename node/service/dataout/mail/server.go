package mail

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/textproto"
	"os"
	"strings"
	"time"

	"github.com/wneessen/go-mail"
	"github.com/wneessen/go-mail/smtp"

	"dormouse/node/core/outbound"
	"dormouse/node/service/dataout/feed"
)

// These constants are the valid values of Server.TLS.
const (
	StartTLS    = "starttls" // STARTTLS is mandatory, never opportunistic
	ImplicitTLS = "tls"
	NoTLS       = "off"
)

const (
	// dialTimeout limits the wait for a TCP connection to the SMTP server.
	dialTimeout = 30 * time.Second
	// stepTimeout limits the wait for the server's greeting and for its reply to a command (RFC 5321, section 4.5.3.2).
	stepTimeout = 5 * time.Minute
	// dataTimeout limits the transmission of an email's content, and then again the wait for its confirmation. The server
	// may scan the email first, and giving up too early would send the email twice (RFC 5321, section 4.5.3.2.6).
	dataTimeout = 10 * time.Minute
)

// ErrNoServer is returned when email is used on a node whose operator has not configured an SMTP
// server.
var ErrNoServer = errors.New("email is not configured: the nodes must be started with --mail-server, --mail-from and --mail-domains")

// ErrUnconfirmed means that the SMTP server has received a whole email, but has neither accepted nor rejected it.
var ErrUnconfirmed = errors.New("the mail server has not confirmed the email, but may still deliver it")

// Server holds the connection settings of the operator's SMTP server and the rules for sending alarm
// emails. A nil *Server rejects all email. Only the operator can configure the address, so connections
// do not go through an outbound.Guard.
type Server struct {
	Address string // host:port
	TLS     string
	// CAFile names a file with CA certificates to trust instead of the system's. User and PasswordFile
	// are the login. Both files are read again for each email, so they can be replaced while the node
	// is running.
	CAFile, User, PasswordFile string
	XOAUTH2                    bool   // if true, PasswordFile holds an OAuth 2.0 access token
	From                       string // the sender's address, optionally with a display name
	Domains                    Domains
	Period                     time.Duration // minimum time between two emails of a subscription
	BaseURL                    string        // base URL of the web interface; if empty, emails have no links
}

// CheckFiles returns an error if the CA file or the password file cannot be read.
func (s *Server) CheckFiles() error {
	_, _, err := s.readFiles()
	return err
}

// readFiles reads CAFile and PasswordFile, and returns the TLS configuration and the password for the
// SMTP server.
func (s *Server) readFiles() (config *tls.Config, password string, err error) {
	var ca, secret []byte
	if s.CAFile != "" {
		if ca, err = os.ReadFile(s.CAFile); err != nil {
			return nil, "", fmt.Errorf("reading --mail-ca: %w", err)
		}
		ca = append(ca, '\n') // keeps an empty file from selecting the system's CAs
	}
	if config, err = outbound.NewTLS(string(ca), "", ""); err != nil {
		return nil, "", fmt.Errorf("reading --mail-ca: %w", err)
	}
	config.ServerName, _, _ = net.SplitHostPort(s.Address)
	if s.PasswordFile != "" {
		if secret, err = os.ReadFile(s.PasswordFile); err != nil {
			return nil, "", fmt.Errorf("reading --mail-password-file: %w", err)
		}
	}
	return config, strings.TrimRight(string(secret), "\r\n"), nil
}

// CheckRecipients returns an error unless all of the addresses belong to domains to which email may be
// sent. It returns ErrNoServer if s is nil.
func (s *Server) CheckRecipients(to []string) error {
	if s == nil {
		return ErrNoServer
	}
	for _, address := range to {
		if err := s.Domains.check(address); err != nil {
			return fmt.Errorf("%w: %s", err, strings.Join(s.Domains, ", "))
		}
	}
	return nil
}

// SendNow immediately sends one email that summarizes the given messages, regardless of Period. It is
// meant for testing a subscription, so it returns an error if any recipient is rejected.
func (s *Server) SendNow(ctx context.Context, sub *Subscription, messages []feed.Message) error {
	if err := s.CheckRecipients(sub.To); err != nil {
		return err
	}
	var sum summary
	for i := range messages {
		sum.add(&messages[i])
	}
	r, err := s.send(ctx, sub.To, s.compose(sub, &sum, true))
	if err == nil && len(r.problems) > 0 {
		err = errors.New(r.String() + "; the email was sent to the other recipients")
	}
	return err
}

// receipt lists the recipients for which an email was not accepted.
type receipt struct {
	problems []string // an explanation for each such recipient
	deferred []string // the addresses that the server may accept later
	rejected []string // those of the problems that a retry will not solve
}

func (r receipt) String() string { return strings.Join(r.problems, "; ") }

// contentError reports that the SMTP server has permanently rejected the content of an email.
type contentError struct{ error }

// send submits an email about alarms, with the results of submit.
func (s *Server) send(ctx context.Context, to []string, l letter) (receipt, error) {
	return s.submit(ctx, to, &Message{Subject: l.subject, Body: l.body})
}

// submit submits an email to the SMTP server. A nil error means that the server has accepted the email
// for at least one recipient, and the receipt lists the other recipients. Errors are readable
// explanations and never contain the password.
func (s *Server) submit(ctx context.Context, to []string, m *Message) (r receipt, err error) {
	var allowed []string
	for _, address := range to {
		if err := s.Domains.check(address); err != nil {
			r.problems = append(r.problems, err.Error())
			r.rejected = append(r.rejected, err.Error())
		} else {
			allowed = append(allowed, address)
		}
	}
	if len(allowed) == 0 {
		return r, errors.New(r.String())
	}
	msg, err := s.newMessage(allowed, m)
	if err != nil {
		return r, err
	}
	ctx, hangUp := context.WithCancel(ctx)
	defer hangUp()
	c, err := s.connect(ctx)
	if err != nil {
		return r, err
	}
	defer c.quit()
	if err := c.checkSize(m.Attachment); err != nil {
		return r, err
	}
	sender, _ := msg.GetSender(false) // cannot fail, because newMessage has set the sender
	if err := c.step(stepTimeout, func() error { return c.Mail(sender) }); err != nil {
		return r, c.explain("the sender", err)
	}
	if err := c.addRecipients(allowed, &r); err != nil {
		return r, err
	}
	return r, c.sendData(msg)
}

func (s *Server) newMessage(to []string, m *Message) (*mail.Msg, error) {
	msg := mail.NewMsg(mail.WithNoDefaultUserAgent())
	if err := errors.Join(msg.From(s.From), msg.To(to...)); err != nil {
		return nil, err
	}
	sender := msg.GetFrom()[0].Address
	msg.SetMessageIDWithValue(cmp.Or(m.ID, rand.Text()) + sender[strings.LastIndexByte(sender, '@'):])
	msg.SetGenHeader("Auto-Submitted", "auto-generated") // suppresses automatic replies (RFC 3834)
	msg.Subject(m.Subject)
	msg.SetBodyString(mail.TypeTextPlain, m.Body)
	if a := m.Attachment; a != nil {
		msg.AttachReadSeeker(a.Name, bytes.NewReader(a.Content), mail.WithFileContentType(mail.ContentType(a.MediaType)))
	}
	return msg, nil
}

// session is an authenticated connection to the SMTP server. It issues the SMTP commands itself,
// because the mail library's Send abandons an email if any one recipient is rejected.
type session struct {
	*smtp.Client
	password string
}

// connect connects to the SMTP server and logs in. The connection is closed when ctx ends.
func (s *Server) connect(ctx context.Context) (*session, error) {
	config, password, err := s.readFiles()
	if err != nil {
		return nil, err
	}
	dial := func(dialing context.Context, _, _ string) (net.Conn, error) {
		conn, err := (&net.Dialer{Timeout: dialTimeout}).DialContext(dialing, "tcp", s.Address)
		if err != nil {
			return nil, err
		}
		context.AfterFunc(ctx, func() { conn.Close() })
		if s.TLS == ImplicitTLS {
			return tls.Client(conn, config), nil
		}
		return conn, nil
	}
	options := []mail.Option{mail.WithDialContextFunc(dial), mail.WithTLSConfig(config), mail.WithTimeout(stepTimeout), mail.WithoutSMTPUTF8()}
	if s.TLS == ImplicitTLS || s.TLS == NoTLS {
		options = append(options, mail.WithTLSPolicy(mail.NoTLS))
	}
	if s.User != "" {
		login := mail.WithOpportunisticSMTPAuth(mail.SMTPAuthPlain, mail.SMTPAuthLogin)
		if s.XOAUTH2 {
			login = mail.WithSMTPAuth(mail.SMTPAuthXOAUTH2)
		}
		options = append(options, mail.WithUsername(s.User), mail.WithPassword(password), login)
	}
	client, err := mail.NewClient(config.ServerName, options...)
	if err != nil {
		return nil, err
	}
	c := &session{password: password}
	if c.Client, err = client.DialToSMTPClientWithContext(ctx); err != nil {
		if strings.Contains(err.Error(), "SMTP AUTH") { // the library has no error type for a failed login
			return nil, c.explain("the login", err)
		}
		return nil, c.explain("the connection", err)
	}
	return c, nil
}

func (c *session) step(timeout time.Duration, command func() error) error {
	if err := c.UpdateDeadline(timeout); err != nil {
		return err
	}
	return command()
}

// quit ends the SMTP session. It ignores errors, because they do not affect an email that the server
// has already accepted.
func (c *session) quit() { _ = c.step(time.Second, c.Quit) }

// addRecipients sends an RCPT command for each address, and records in r the recipients that the server
// rejects or defers. It returns an error if no recipient is accepted or the connection fails.
func (c *session) addRecipients(to []string, r *receipt) error {
	accepted := false
	for _, address := range to {
		err := c.step(stepTimeout, func() error { return c.Rcpt("<" + address + ">") })
		reply, replied := errors.AsType[*textproto.Error](err)
		switch {
		case err == nil:
			accepted = true
			continue
		case !replied:
			return c.explain(address, err)
		case reply.Code < 500:
			r.deferred = append(r.deferred, address)
		default:
			r.rejected = append(r.rejected, c.explain(address, err).Error())
		}
		r.problems = append(r.problems, c.explain(address, err).Error())
	}
	if !accepted {
		return errors.New(r.String())
	}
	return nil
}

// sendData transmits an email's content with the DATA command. It returns a contentError if the server
// permanently rejects the content.
func (c *session) sendData(msg *mail.Msg) error {
	var w io.WriteCloser
	err := c.step(dataTimeout, func() (err error) {
		w, err = c.Data()
		if err == nil {
			_, err = msg.WriteTo(w)
		}
		return err
	})
	if err != nil {
		return c.explain("the email", err)
	}
	err = c.step(dataTimeout, w.Close)
	if reply, replied := errors.AsType[*textproto.Error](err); replied && reply.Code >= 500 {
		return contentError{c.explain("the email", err)}
	} else if err != nil && !replied {
		return ErrUnconfirmed
	}
	return c.explain("the email", err)
}

// explain converts an SMTP or network error into a readable error message. The argument refused names what
// the failed command submitted, such as "the sender", and appears in the message if the server has rejected
// it.
func (c *session) explain(refused string, err error) error {
	var (
		reply   *textproto.Error
		network *net.OpError
		timeout net.Error
	)
	switch {
	case err == nil:
		return nil
	case errors.As(err, &reply):
		return fmt.Errorf("the mail server rejected %s: %d %s", refused, reply.Code, c.excerpt(reply.Msg))
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return errors.New("the mail server's certificate is signed by an unknown CA: specify that CA with --mail-ca on the nodes")
	case errors.As(err, new(tls.RecordHeaderError)):
		return errors.New("the mail server does not use TLS on this port: check --mail-tls")
	case errors.As(err, &network) && network.Op == "dial":
		return fmt.Errorf("the mail server cannot be reached: %v", network.Err)
	case errors.As(err, &timeout) && timeout.Timeout(), errors.Is(err, net.ErrClosed): // the connection is closed when the caller stops waiting
		return errors.New("the mail server did not respond in time")
	case errors.Is(err, io.EOF), errors.As(err, &network):
		return errors.New("the connection to the mail server was interrupted")
	}
	return fmt.Errorf("the mail server cannot be used: %s", c.excerpt(err.Error()))
}

// excerpt prepares text from the SMTP server for a subscription's status, which tenants can read. It
// redacts the password and shortens the text to one line.
func (c *session) excerpt(words string) string {
	return oneLine(outbound.Blank(words, c.password), 160)
}
