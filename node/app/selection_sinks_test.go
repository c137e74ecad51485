package app_test

import (
	"encoding/base64"
	"encoding/csv"
	"encoding/json"
	"io"
	"mime"
	"mime/multipart"
	"net"
	"net/http"
	"net/http/httptest"
	"net/mail"
	"net/textproto"
	"slices"
	"strings"
	"sync"
	"testing"
)

// selectionSinks is a webhook and a mail server, which note the IDs of the devices whose data they receive.
type selectionSinks struct {
	webhook, mailServer string

	mu      sync.Mutex
	devices map[string][]string // by the path of the webhook, or by the recipient
}

func startSelectionSinks(t *testing.T) *selectionSinks {
	s := &selectionSinks{devices: map[string][]string{}}
	webhook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var event struct{ Subject string }
		if json.NewDecoder(r.Body).Decode(&event) == nil {
			s.note(r.URL.Path, event.Subject)
		}
	}))
	t.Cleanup(webhook.Close)
	listener := must[net.Listener](t)(net.Listen("tcp", "127.0.0.1:0"))
	t.Cleanup(func() { check(t, listener.Close()) })
	go func() {
		for connection, err := listener.Accept(); err == nil; connection, err = listener.Accept() {
			go s.serveMail(textproto.NewConn(connection))
		}
	}()
	s.webhook = webhook.URL
	s.mailServer = listener.Addr().String()
	return s
}

func (s *selectionSinks) note(receiver string, devices ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.devices[receiver] = append(s.devices[receiver], devices...)
}

func (s *selectionSinks) received(receiver string) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.devices[receiver])
}

// serveMail handles one SMTP session. It ends at the first error, which the node then reports.
func (s *selectionSinks) serveMail(c *textproto.Conn) {
	defer c.Close()
	err := c.PrintfLine("220 ready")
	for command := ""; err == nil; err = c.PrintfLine("250 OK") {
		command, err = c.ReadLine()
		if command == "DATA" {
			_ = c.PrintfLine("354 continue") // if this fails, so does the read
			err = s.readReport(c.DotReader())
		}
		if err != nil {
			return
		}
	}
}

// readReport notes all cells of an email's CSV file, among which are the IDs of its devices.
func (s *selectionSinks) readReport(email io.Reader) error {
	defer io.Copy(io.Discard, email)
	message, err := mail.ReadMessage(email)
	if err != nil {
		return err
	}
	_, parameters, _ := mime.ParseMediaType(message.Header.Get("Content-Type")) // without a boundary, there are no parts
	parts := multipart.NewReader(message.Body, parameters["boundary"])
	for part, err := parts.NextPart(); err == nil; part, err = parts.NextPart() {
		if part.FileName() == "" {
			continue
		}
		rows, err := csv.NewReader(base64.NewDecoder(base64.StdEncoding, part)).ReadAll()
		if err != nil {
			return err
		}
		s.note(strings.Trim(message.Header.Get("To"), "<>"), slices.Concat(rows...)...)
	}
	return nil
}
