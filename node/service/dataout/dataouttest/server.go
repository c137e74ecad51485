//go:build servers

package dataouttest

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"dormouse/internal/util/ports/portstest"
	"dormouse/node/service/dataout/target"
)

// User and Password are the credentials that the test servers require.
const (
	User     = "dormouse"
	Password = "hazel-nut-42"
)

// patience is the timeout for each wait for a test server.
const patience = 30 * time.Second

// Server is a running test server to which a target can deliver messages. It stops when the test ends.
type Server interface {
	// Config returns the configuration of a target that delivers to this server.
	Config() target.Config
	// Received returns all messages that the server has received so far. The messages of each device
	// are in order.
	Received() []Received
	// Stop stops the server. Start restarts it on the same port, with the messages that it had already
	// received.
	Stop()
	Start()
}

// Received is a message as a test server has received it.
type Received struct {
	Topic   string            // the MQTT topic, NATS subject, Kafka record key or webhook path
	Header  map[string]string // keyed by lower-case header name
	Payload []byte            // for PostgreSQL, a CloudEvent reconstructed from the row
}

// Options holds the settings of a test server that a test can change.
type Options struct {
	// TLS makes the server accept only TLS connections, use its own CA, and require a client
	// certificate.
	TLS bool
	// Settings holds additional lines for the configuration file of mosquitto, nats-server or
	// PostgreSQL.
	Settings string
}

// Starters maps each target type except mail to a function that starts a test server of that type.
var Starters = map[string]func(testing.TB, Options) Server{
	"webhook":    func(t testing.TB, o Options) Server { return StartWebhook(t, o) },
	"mqtt":       func(t testing.TB, o Options) Server { return StartMosquitto(t, o) },
	"nats":       func(t testing.TB, o Options) Server { return StartNATS(t, o) },
	"kafka":      func(t testing.TB, o Options) Server { return StartKafka(t, o) },
	"postgresql": func(t testing.TB, o Options) Server { return StartPostgres(t, o) },
}

// Eventually calls f repeatedly until it returns nil. It fails the test if f has not succeeded within
// 30 seconds.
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

// patient returns a context that limits one request to a test server to the timeout patience. The
// context is also usable during the test's cleanup.
func patient(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	t.Cleanup(cancel)
	return ctx
}

// freePort reserves a loopback port for the whole test, so that the port is still available when its
// server restarts.
func freePort(t testing.TB) int { return int(portstest.Reserve(t).Address(0).Port()) }

func loopback(port int) string { return fmt.Sprint("127.0.0.1:", port) }

// inbox collects the messages that a test server receives, in order of arrival.
type inbox struct {
	mu       sync.Mutex
	received []Received
	divert   func(Received) // if set, receives each message instead of the inbox; called with mu held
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
