package target

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"syscall"
	"time"
	"unicode"
	"unicode/utf8"

	"dormouse/node/core/outbound"
)

// answerTimeout is how long a target server may take to accept a connection or to acknowledge a
// message.
const answerTimeout = 15 * time.Second

// maxExcerpt is the maximum number of characters of a server's response that an error message quotes.
const maxExcerpt = 160

var (
	errClosed = errors.New("the connection to the target has been shut down")
	errSilent = errors.New("the server did not respond in time")
	errNoTLS  = errors.New("the server does not use TLS on this port: turn TLS on there, or use an unencrypted URL with tls set to false")
	errHungUp = errors.New("the server closed the connection")
)

// explain converts an error from the network, from TLS or from a client library into an error message
// that an operator can understand.
func (c *Config) explain(err error) error {
	var (
		barred  *outbound.TargetError
		dns     *net.DNSError
		invalid *tls.CertificateVerificationError
		network *net.OpError
		timeout net.Error
		request *url.Error
	)
	switch {
	case errors.As(err, &barred):
		return fmt.Errorf("%s, which is not a public address: to allow it, add it to --outbound-targets on the nodes", c.excerpt(outbound.DescribeTarget(barred)))
	case errors.Is(err, context.Canceled):
		return context.Canceled
	case errors.Is(err, errFrame):
		return errFrame
	case errors.As(err, &dns):
		return fmt.Errorf("the host name %s cannot be resolved", c.excerpt(dns.Name))
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return errors.New("the server's certificate is signed by an unknown CA: enter that CA's certificate in the field \"ca\"")
	case errors.As(err, &invalid):
		return fmt.Errorf("the server's certificate is not valid: %s", c.excerpt(strings.TrimPrefix(invalid.Err.Error(), "x509: ")))
	case errors.As(err, new(tls.RecordHeaderError)), errors.Is(err, http.ErrSchemeMismatch):
		return errNoTLS
	case errors.As(err, &network) && network.Op == "remote error":
		return fmt.Errorf("the server rejected the TLS connection (%s): check the client certificate", strings.TrimPrefix(network.Err.Error(), "tls: "))
	case errors.Is(err, syscall.ECONNREFUSED):
		return errors.New("the connection was refused: no server is listening at this address")
	case errors.As(err, &network) && network.Op == "dial":
		return fmt.Errorf("the server cannot be reached: %v", network.Err)
	case errors.Is(err, outbound.ErrHandshake):
		return errors.New("the server did not complete the TLS handshake: check that it uses TLS on this port")
	case errors.As(err, &timeout) && timeout.Timeout():
		return errSilent
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.EPIPE), errors.Is(err, net.ErrClosed):
		return errHungUp
	case errors.As(err, &request):
		err = request.Err // omit the URL from the message
	}
	return errors.New(c.excerpt(err.Error()))
}

// excerpt prepares text from a target server for use in an error message. It reduces the text to one
// short line, and redacts the Config's secrets because a server may echo them.
func (c *Config) excerpt(text string) string {
	secrets := []string{c.Secret, c.PreviousSecret, c.Password, c.Token, c.Credentials, c.Key}
	for line := range strings.Lines(c.Credentials + "\n" + c.Key) {
		if words := strings.Fields(line); len(words) == 1 { // a JWT, an NKey seed or a part of a key; other lines are comments
			secrets = append(secrets, words[0])
		}
	}
	for _, value := range c.Headers {
		_, credentials, _ := strings.Cut(value, " ") // the part after a scheme such as "Bearer"
		secrets = append(secrets, value, credentials)
	}
	slices.SortFunc(secrets, func(a, b string) int { return cmp.Compare(len(b), len(a)) })
	for _, secret := range secrets {
		text = outbound.Blank(text, secret)
	}
	words := strings.FieldsFunc(text, func(r rune) bool { return r == ' ' || r == utf8.RuneError || !unicode.IsPrint(r) })
	line := []rune(strings.Join(words, " "))
	if len(line) > maxExcerpt {
		return string(line[:maxExcerpt]) + "…"
	}
	return string(line)
}

// withExcerpt appends a colon and an excerpt of the server's response (the argument words) to an error
// message (the argument sentence). If the excerpt is empty, it returns the message unchanged.
func (c *Config) withExcerpt(sentence, words string) string {
	words = c.excerpt(words)
	if words != "" {
		return sentence + ": " + words
	}
	return sentence
}

// isPlainText reports whether text is valid UTF-8 without control characters or Unicode noncharacters.
// An MQTT broker would close the connection if it received such characters.
func isPlainText(text string) bool {
	return utf8.ValidString(text) && !strings.ContainsFunc(text, func(r rune) bool {
		return unicode.IsControl(r) || unicode.Is(unicode.Noncharacter_Code_Point, r)
	})
}
