//go:build servers

package dataouttest

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"dormouse/internal/ports/portstest"
	"dormouse/node/internal/dataout/target"
)

// The login that each server asks for.
const (
	User     = "dormouse"
	Password = "hazel-nut-42"
)

// patience limits each wait for a server.
const patience = 30 * time.Second

// Server is a running server. It stops when its test ends.
type Server interface {
	// Config returns the target that delivers to the server.
	Config() target.Config
	// Received returns all that has arrived so far. The messages of a device are in their order.
	Received() []Received
	// Stop ends the server, and Start brings it back at the same port with what it had received.
	Stop()
	Start()
}

// Received is a message as a server has it.
type Received struct {
	Topic   string            // or subject, or the key at Kafka
	Header  map[string]string // by names in lower case
	Payload []byte            // from PostgreSQL, a CloudEvent that is put together from the row
}

// Options are what a test may change about a server.
type Options struct {
	// TLS makes the server speak only TLS, with a CA of its own, and demand a client certificate.
	TLS bool
	// Settings are more lines for the configuration file of mosquitto, nats-server or PostgreSQL.
	Settings string
}

// Starters has a function that starts a server for each type of target.
var Starters = map[string]func(testing.TB, Options) Server{
	"webhook":    func(t testing.TB, o Options) Server { return StartWebhook(t, o) },
	"mqtt":       func(t testing.TB, o Options) Server { return StartMosquitto(t, o) },
	"nats":       func(t testing.TB, o Options) Server { return StartNATS(t, o) },
	"kafka":      func(t testing.TB, o Options) Server { return StartKafka(t, o) },
	"postgresql": func(t testing.TB, o Options) Server { return StartPostgres(t, o) },
}

// Eventually calls f until it returns nil, and fails the test if that takes too long.
func Eventually(t testing.TB, f func() error) {
	t.Helper()
	deadline := time.Now().Add(patience)
	for err := f(); err != nil; err = f() {
		if time.Now().After(deadline) {
			t.Fatal(err)
		}
		<-time.After(20 * time.Millisecond)
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// patient returns a context for one question to a server. It also works while a test cleans up.
func patient(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	t.Cleanup(cancel)
	return ctx
}

// freePort returns a port that is still free when its server comes back.
func freePort(t testing.TB) int { return int(portstest.Reserve(t).Address(0).Port()) }

func loopback(port int) string { return fmt.Sprint("127.0.0.1:", port) }

// inbox collects what a server passes on as it arrives.
type inbox struct {
	mu       sync.Mutex
	received []Received
	divert   func(Received) // if it is set, it gets each message instead, under mu
}

func (i *inbox) add(r Received) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.divert != nil {
		i.divert(r)
		return
	}
	i.received = append(i.received, r)
}

// Received implements Server.
func (i *inbox) Received() []Received {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.received[:len(i.received):len(i.received)]
}
