package secure

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"

	"dormouse/codec/dtlsrec"
)

// initiate makes a handshake with pion's server. Each datagram of the server comes twice.
func initiate(t *testing.T, o Options) (client, server *Link, err error) {
	toServer, toClient := make(chan []byte, 16), make(chan []byte, 16)
	go func() {
		keys := map[string][]byte{"known": testKey}
		a, _ := Accept(t.Context(), func(b []byte) { toClient <- append([]byte(nil), b...) }, toServer,
			ServerOptions{Key: func(identity string) []byte { return keys[identity] }, CID: []byte("cid")})
		server = a.Link
		toClient <- a.Final
	}()
	i, err := NewInitiator(o, [32]byte{1, 2, 3, 4, 5})
	for send := true; client == nil && err == nil; {
		if send {
			i.Flight(nil) // the first one is lost
			toServer <- i.Flight(nil)
		}
		datagram := <-toClient
		if client, send, err = i.Handle(datagram); client == nil && err == nil {
			if _, again, _ := i.Handle(datagram); again {
				t.Error("a duplicate made a new flight")
			}
		}
	}
	synctest.Wait()
	return client, server, err
}

func TestInitiatorMeetsPion(t *testing.T) {
	for name, suite := range SuiteNames {
		for _, cid := range []string{"", "cid"} {
			if cid != "" && suite == dtlsrec.CBCSHA256 {
				continue // Options refuses it
			}
			synctest.Test(t, func(t *testing.T) {
				client, server, err := initiate(t, Options{Identity: "known", Key: testKey, Suites: []dtlsrec.Suite{suite}, NoCID: cid == ""})
				if err != nil {
					t.Fatal(name, cid, err)
				}
				up, _ := server.Open(client.Seal(nil, []byte("up")))
				down, _ := client.Open(server.Seal(nil, []byte("down")))
				if got := fmt.Sprintf("%s %s %s", up, down, client.CID()); got != "[up] [down] "+cid {
					t.Errorf("%s %s: %s", name, cid, got)
				}
			})
		}
	}
}

func TestInitiatorIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if _, _, err := initiate(t, Options{Identity: "stranger", Key: testKey}); !errors.Is(err, ErrRefused) {
			t.Error(err)
		}
	})
}

func FuzzInitiator(f *testing.F) {
	f.Add(byte(dtlsrec.HelloVerifyRequest), []byte{0xfe, 0xfd, 1, 7})
	f.Add(byte(dtlsrec.ServerHello), append(make([]byte, 35), 0xc0, 0xa8, 0))
	f.Add(byte(dtlsrec.ServerHelloDone), []byte{})
	f.Fuzz(func(t *testing.T, kind byte, body []byte) {
		i, _ := NewInitiator(Options{Identity: "known", Key: testKey}, [32]byte{})
		var server Initiator
		server.clear = server.write(dtlsrec.HandshakeType(kind), body)
		if session, _, _ := i.Handle(server.Flight(nil)); session != nil {
			t.Error("a session without Finished")
		}
	})
}
