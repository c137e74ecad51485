package secure

import (
	"bytes"
	"testing"
	"testing/synctest"

	"dormouse/codec/dtlsrec"

	"github.com/pion/dtls/v2"
)

// sessionStore lets pion's server resume sessions.
type sessionStore map[string]dtls.Session

func (s sessionStore) Set(key []byte, session dtls.Session) error {
	s[string(key)] = session
	return nil
}
func (s sessionStore) Get(key []byte) (dtls.Session, error) { return s[string(key)], nil }
func (s sessionStore) Del(key []byte) error                 { delete(s, string(key)); return nil }

// connectToPion makes a handshake with pion's server, and checks that the server can decrypt a message afterwards.
func connectToPion(t *testing.T, store sessionStore, previous Resumable) Outcome {
	t.Helper()
	toServer, toClient, heard := make(chan []byte, 16), make(chan []byte, 16), make(chan string, 1)
	go func() {
		socket := newPipe(func(b []byte) { toClient <- bytes.Clone(b) }, toServer, 0)
		conn, err := dtls.ServerWithContext(t.Context(), socket, nowhere, &dtls.Config{
			PSK: func([]byte) ([]byte, error) { return testKey, nil }, SessionStore: store,
			CipherSuites: []dtls.CipherSuiteID{dtls.CipherSuiteID(dtlsrec.CCM8)},
		})
		if err != nil {
			heard <- err.Error()
			return
		}
		message := make([]byte, 100)
		n, _ := conn.Read(message)
		_ = conn.Close()
		heard <- string(message[:n])
	}()
	send := func(b []byte) { toServer <- bytes.Clone(b) }
	made, err := HandshakeOrResume(t.Context(), send, toClient, Options{Identity: "a", Key: testKey, NoCID: true, Resume: &previous})
	if err != nil {
		t.Fatal(err)
	}
	send(made.Link.Seal(nil, []byte("hello")))
	if got := <-heard; got != "hello" {
		t.Fatalf("the server read %q", got)
	}
	return made
}

func TestResumptionMeetsPion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := sessionStore{}
		first := connectToPion(t, store, Resumable{})
		if first.Resumed || first.Link.LastFlight() != nil {
			t.Error("the first handshake was not a full one")
		}
		second := connectToPion(t, store, first.Session)
		if !second.Resumed || second.Session != first.Session {
			t.Error("the second handshake did not resume the session")
		}
		repeatedHello := dtlsrec.Header{Type: dtlsrec.TypeHandshake}.Append(nil)
		if !second.Link.NeedsLastFlight(repeatedHello) || second.Link.Pack(new(Packed)) {
			t.Error("the client would not repeat a Finished that was lost")
		}
		clear(store)
		if third := connectToPion(t, store, second.Session); third.Resumed || third.Session == second.Session {
			t.Error("the client did not fall back to a full handshake")
		}
	})
}
