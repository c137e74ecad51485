package alarmmail

import (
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

	"dormouse/node/internal/dataout/feed"
	"dormouse/node/internal/outbound"
)

// The values of Server.TLS.
const (
	StartTLS    = "starttls" // required, never only tried
	ImplicitTLS = "tls"
	NoTLS       = "off"
)

const (
	// stepTimeout limits connecting with the login, and then each command.
	stepTimeout = 30 * time.Second
	// dataTimeout limits the wait for the server to take a mail, which it may scan first. Giving up
	// early would send the mail twice.
	dataTimeout = 2 * time.Minute
)

// ErrNoServer refuses mail at a node whose operator has not set it up.
var ErrNoServer = errors.New("mail is not set up: the nodes need --mail-server, --mail-from and --mail-domains")

// Server is the operator's SMTP server, and the rules for mail. A nil *Server refuses all mail.
// Only the operator names it, so it is dialled without an outbound.Guard.
type Server struct {
	Address string // host:port
	TLS     string
	// CAFile replaces the system's CAs. The files are read for each mail, so they can be renewed
	// while the node runs.
	CAFile, User, PasswordFile string
	XOAUTH2                    bool   // PasswordFile holds an access token
	From                       string // an address, perhaps with a display name
	Domains                    Domains
	Period                     time.Duration // the least time between two mails of a subscription
	BaseURL                    string        // of the web pages; without it, mails have no links
}

// CheckFiles returns an error if the CA or the password cannot be read.
func (s *Server) CheckFiles() error {
	_, _, err := s.readFiles()
	return err
}

func (s *Server) readFiles() (config *tls.Config, password string, err error) {
	var ca, secret []byte
	if s.CAFile != "" {
		if ca, err = os.ReadFile(s.CAFile); err != nil {
			return nil, "", fmt.Errorf("reading --mail-ca: %w", err)
		}
		ca = append(ca, '\n') // an empty file must not mean the system's CAs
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

// CheckRecipients returns an error unless mail may go to all of the addresses.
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

// SendNow mails some messages at once, whatever the period. It is for tests of a subscription, so
// it fails if any recipient is refused.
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
		err = errors.New(r.String() + "; the others have got the mail")
	}
	return err
}

// receipt says who has not got a mail.
type receipt struct {
	problems []string // a sentence for each of them
	deferred []string // the addresses that the server may accept later
}

func (r receipt) String() string { return strings.Join(r.problems, "; ") }

// contentError says that the server will never take a mail as it is.
type contentError struct{ error }

// send hands a mail to the server. Without an error, the server has taken it for at least one
// recipient. Its errors are sentences without the password.
func (s *Server) send(ctx context.Context, to []string, l letter) (r receipt, err error) {
	var allowed []string
	for _, address := range to {
		if err := s.Domains.check(address); err != nil {
			r.problems = append(r.problems, err.Error())
		} else {
			allowed = append(allowed, address)
		}
	}
	if len(allowed) == 0 {
		return r, errors.New(r.String())
	}
	msg, err := s.newMessage(allowed, l)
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
	sender, _ := msg.GetSender(false) // newMessage has set it
	if err := c.step(stepTimeout, func() error { return c.Mail(sender) }); err != nil {
		return r, c.explain("the sender", err)
	}
	if err := c.addRecipients(allowed, &r); err != nil {
		return r, err
	}
	return r, c.sendData(msg)
}

func (s *Server) newMessage(to []string, l letter) (*mail.Msg, error) {
	msg := mail.NewMsg(mail.WithNoDefaultUserAgent())
	if err := errors.Join(msg.From(s.From), msg.To(to...)); err != nil {
		return nil, err
	}
	sender := msg.GetFrom()[0].Address
	msg.SetMessageIDWithValue(rand.Text() + sender[strings.LastIndexByte(sender, '@'):])
	msg.SetGenHeader("Auto-Submitted", "auto-generated") // RFC 3834: no automatic replies
	msg.Subject(l.subject)
	msg.SetBodyString(mail.TypeTextPlain, l.body)
	return msg, nil
}

// session is a connection after the login. It gives the commands itself, because the library's
// Send gives up a mail if one of its recipients is refused.
type session struct {
	*smtp.Client
	password string
}

// connect dials and logs in. The connection is closed when ctx ends.
func (s *Server) connect(ctx context.Context) (*session, error) {
	config, password, err := s.readFiles()
	if err != nil {
		return nil, err
	}
	dial := func(dialing context.Context, _, _ string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(dialing, "tcp", s.Address)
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
		if strings.Contains(err.Error(), "SMTP AUTH") { // the library has no type for it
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

// quit ignores errors: they do not change what the server has taken.
func (c *session) quit() { _ = c.step(time.Second, c.Quit) }

// addRecipients notes in r who is refused. It fails if all are.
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
		}
		r.problems = append(r.problems, c.explain(address, err).Error())
	}
	if !accepted {
		return errors.New(r.String())
	}
	return nil
}

func (c *session) sendData(msg *mail.Msg) error {
	var w io.WriteCloser
	err := c.step(dataTimeout, func() (err error) {
		if w, err = c.Data(); err == nil {
			_, err = msg.WriteTo(w)
		}
		return err
	})
	if err != nil {
		return c.explain("the mail", err)
	}
	err = w.Close()
	if reply, replied := errors.AsType[*textproto.Error](err); replied && reply.Code >= 500 {
		return contentError{c.explain("the mail", err)}
	}
	return c.explain("the mail", err)
}

// explain turns an error into a sentence. refused names what a negative reply is about.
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
		return fmt.Errorf("the mail server refused %s: %d %s", refused, reply.Code, c.excerpt(reply.Msg))
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return errors.New("the mail server's certificate is from an unknown CA: the nodes need --mail-ca")
	case errors.As(err, new(tls.RecordHeaderError)):
		return errors.New("the mail server does not speak TLS at this port: check --mail-tls")
	case errors.As(err, &network) && network.Op == "dial":
		return fmt.Errorf("the mail server cannot be reached: %v", network.Err)
	case errors.As(err, &timeout) && timeout.Timeout():
		return errors.New("the mail server did not answer in time")
	case errors.Is(err, io.EOF), errors.As(err, &network):
		return errors.New("the connection to the mail server broke off")
	}
	return fmt.Errorf("the mail server cannot be used: %s", c.excerpt(err.Error()))
}

// excerpt makes words of the server fit for a status that tenants read.
func (c *session) excerpt(words string) string {
	return oneLine(outbound.Blank(words, c.password), 160)
}
