package mail

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// Message is a plain-text email without sender or recipients.
type Message struct {
	// ID is the part of the Message-ID before the "@". It may contain only ASCII letters, digits, hyphens and
	// single dots. If it is empty, the email gets a random ID.
	ID            string
	Subject, Body string
	Attachment    *Attachment // nil for none
}

// Attachment is a file that is sent with an email.
type Attachment struct {
	Name, MediaType string
	Content         []byte
}

// Receipt describes the recipients for which the SMTP server has not accepted an email.
type Receipt struct {
	Problem  string   // an explanation; empty if the server accepted the email for all recipients
	Deferred []string // the addresses that the server may accept later
	Rejected string   // the part of Problem that is about permanently rejected recipients
}

// Send submits an email to the SMTP server. A nil error means that the server has accepted the email for at
// least one recipient. Recipients outside the allowed domains are left out and named in the Receipt. Errors are
// readable explanations and never contain the password. Send returns ErrNoServer if s is nil.
func (s *Server) Send(ctx context.Context, to []string, m *Message) (Receipt, error) {
	if s == nil {
		return Receipt{}, ErrNoServer
	}
	r, err := s.submit(ctx, to, m)
	return Receipt{r.String(), r.deferred, strings.Join(r.rejected, "; ")}, err
}

// IsContentRejected reports whether an error of Send means that the SMTP server will never accept this content,
// for example because the email is too large.
func IsContentRejected(err error) bool { return errors.As(err, new(contentError)) }

// OneLine prepares text from a user or a device for the body of an email, so that the text cannot imitate further
// lines. It truncates the text after length characters.
func OneLine(text string, length int) string { return oneLine(text, length) }

// checkSize returns a contentError if an attachment exceeds the size that the SMTP server has announced (RFC 1870).
// Without this check, a server that hangs up in the middle of a large email would look like a network failure.
func (c *session) checkSize(a *Attachment) error {
	_, announced := c.Extension("SIZE")
	limit, _ := strconv.Atoi(announced) // 0 means that the server has announced no limit
	if a == nil || limit <= 0 {
		return nil
	}
	const lineLength = 76 // of Base64 text in an email, without the two bytes that end each line
	size := base64.StdEncoding.EncodedLen(len(a.Content))
	if size+size/lineLength*2 > limit {
		return contentError{fmt.Errorf("the mail server accepts only emails of up to %d bytes", limit)}
	}
	return nil
}
