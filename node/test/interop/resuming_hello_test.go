package interop

import (
	"bytes"
	"encoding/hex"
	"net"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/dtlsrec"
	"dormouse/internal/testkit/suite"
	"dormouse/node/config"
)

// The offsets are those of the length bytes of two fields in a handshake message's body.
const (
	helloSessionIDOffset = 2 + 32 // in both hellos, after the version and the random
	verifyCookieOffset   = 2      // in a HelloVerifyRequest, after the version
)

// vectorAt returns the field whose length is in the byte at the offset. The result aliases body.
func vectorAt(body []byte, offset int) []byte { return body[offset+1:][:body[offset]] }

// recordedHello is a datagram with a ClientHello. sessionID and cookie alias the datagram.
type recordedHello struct{ datagram, sessionID, cookie []byte }

// readHellos reads a file with two datagrams in hexadecimal: a ClientHello without a cookie, and its repetition with one.
func readHellos(t *testing.T, name string) (first, second recordedHello) {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	var hellos []recordedHello
	for line := range strings.Lines(string(text)) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		datagram, err := hex.DecodeString(strings.TrimSpace(line))
		if err != nil {
			t.Fatal(err)
		}
		const headersLen = 13 + 12 // of the record and of the handshake message
		body := datagram[headersLen:]
		id := vectorAt(body, helloSessionIDOffset)
		hellos = append(hellos, recordedHello{datagram, id, vectorAt(body, helloSessionIDOffset+1+len(id))})
	}
	if len(hellos) != 2 {
		t.Fatalf("%s has %d datagrams, want 2", name, len(hellos))
	}
	return hellos[0], hellos[1]
}

// serverFlight is the server's reply to a ClientHello with a cookie.
type serverFlight struct {
	sessionID     []byte
	isAbbreviated bool // it ends with an encrypted Finished instead of a ServerHelloDone
}

// replayHellos sends both hellos from a new port, the second one with the node's cookie.
func replayHellos(t *testing.T, n node, first, second recordedHello) (flight serverFlight) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	conn, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(n.coaps))
	must(err)
	t.Cleanup(func() { conn.Close() }) // the port stays in use, so the next handshake gets another one
	must(conn.SetDeadline(time.Now().Add(silence)))
	_, err = conn.Write(first.datagram)
	must(err)
	const serverHello, helloVerifyRequest, serverHelloDone = 2, 3, 14
	for buffer := make([]byte, 64<<10); ; {
		length, err := conn.Read(buffer)
		must(err)
		for records := buffer[:length]; len(records) > 0; {
			header, fragment, rest, err := dtlsrec.ParseHeader(records, 0)
			must(err)
			records = rest
			switch {
			case header.Type == dtlsrec.TypeAlert:
				t.Fatalf("the node sends the alert %x", fragment)
			case header.Type != dtlsrec.TypeHandshake:
				continue
			case header.Epoch == 1:
				flight.isAbbreviated = true
				return flight
			}
			message, body, _, err := dtlsrec.ParseHandshake(fragment)
			must(err)
			switch message.Type {
			case helloVerifyRequest:
				copy(second.cookie, vectorAt(body, verifyCookieOffset))
				_, err = conn.Write(second.datagram)
				must(err)
			case serverHello:
				flight.sessionID = slices.Clone(vectorAt(body, helloSessionIDOffset))
			case serverHelloDone:
				return flight
			}
		}
	}
}

var printedSessionID = regexp.MustCompile(`Session-ID: ([0-9A-F]+)\n`)

// A recording cannot complete a handshake, because the keys depend on the server's random. It can show that the server
// agrees to resume a session for Anjay's cipher suites and extensions. OpenSSL makes the session that the hello offers.
func TestAnjaysResumingHello(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	withEachCredential(t, config.ResumeAlways, func(t *testing.T, m *meter) {
		first, second := readHellos(t, "testdata/clients/anjay/resume-"+path.Base(t.Name())+".dtls")

		// The recorded session ID is that of another cluster.
		flight := replayHellos(t, m.node, first, second)
		if flight.isAbbreviated || len(flight.sessionID) != len(first.sessionID) || bytes.Equal(flight.sessionID, first.sessionID) {
			t.Errorf("got %+v, want a full handshake with a new session ID", flight)
		}

		session := m.connectOpenSSL("", registerMeter())
		match := printedSessionID.FindStringSubmatch(session.printed)
		if match == nil {
			t.Fatalf("no session ID in %q", session.printed)
		}
		id, _ := hex.DecodeString(match[1])
		copy(first.sessionID, id)
		copy(second.sessionID, id)
		if flight := replayHellos(t, m.node, first, second); !flight.isAbbreviated || !bytes.Equal(flight.sessionID, id) {
			t.Errorf("got %+v, want an abbreviated handshake with the session ID %x", flight, id)
		}

		// The replayed handshake has no Finished, so the device can still resume its session.
		if s := m.connectOpenSSL(session.file, sendBatteryLevel()); !s.isResumed {
			t.Errorf("the session was not resumed:\n%s", s.printed)
		}
	})
}
