//go:build servers

package dataouttest

import (
	"fmt"
	"syscall"
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"dormouse/node/service/dataout/target"
)

// NATS is a nats-server for tests, with a JetStream stream that captures the subjects "dormouse.>".
// User may publish to all subjects except those below "denied".
type NATS struct {
	*process
	certificates *Certificates
	js           jetstream.JetStream
	received     []Received
}

// StartNATS starts a nats-server that runs until the test ends, and creates its stream.
func StartNATS(t testing.TB, o Options) *NATS {
	program := findProgram(t, "nats-server", "nats-server")
	n := &NATS{process: newProcess(t, nil), certificates: certificatesFor(t, o)}
	settings := fmt.Sprintf("listen: %q\njetstream {store_dir: %q}\n%s\n"+
		"authorization {users: [{user: %q, password: %q, permissions: {publish: {deny: \"denied.>\"}}}]}\n",
		loopback(n.port), n.dir, o.Settings, User, Password)
	if o.TLS {
		settings += fmt.Sprintf("tls {ca_file: %q, cert_file: %q, key_file: %q, verify: true, timeout: 10}\n", n.certificates.writeFiles(n.process)...)
	}
	n.arguments = []string{program, "-c", n.writeFile("nats.conf", settings)}
	n.stopSignal = syscall.SIGINT
	n.Start()
	n.ConfigureStream(jetstream.StreamConfig{})
	return n
}

// Config implements Server.
func (n *NATS) Config() target.Config {
	return n.certificates.addTo(target.Config{Type: "nats", URL: "nats://" + loopback(n.port), User: User, Secrets: target.Secrets{Password: Password}})
}

// Start implements Server.
func (n *NATS) Start() {
	n.start()
	options := []nats.Option{nats.UserInfo(User, Password), nats.NoReconnect(), nats.Timeout(patience)}
	if n.certificates != nil {
		options = append(options, nats.Secure(n.certificates.clientTLS(n.t)))
	}
	conn, err := nats.Connect(loopback(n.port), options...)
	must(n.t, err)
	n.t.Cleanup(conn.Close)
	n.js, err = jetstream.New(conn)
	must(n.t, err)
}

// ConfigureStream creates or updates the server's stream with the given limits. It ignores the name and
// the subjects in limits, which are fixed.
func (n *NATS) ConfigureStream(limits jetstream.StreamConfig) {
	limits.Name = "dormouse"
	limits.Subjects = []string{"dormouse.>"}
	_, err := n.js.CreateOrUpdateStream(patient(n.t), limits)
	must(n.t, err)
}

// Received implements Server. It must not be called concurrently, or while the server is stopped.
func (n *NATS) Received() []Received {
	stream, err := n.js.Stream(patient(n.t), "dormouse")
	must(n.t, err)
	count := int(stream.CachedInfo().State.LastSeq)
	if count == len(n.received) {
		return n.received
	}
	consumer, err := stream.OrderedConsumer(patient(n.t), jetstream.OrderedConsumerConfig{
		DeliverPolicy: jetstream.DeliverByStartSequencePolicy, OptStartSeq: uint64(len(n.received) + 1),
	})
	must(n.t, err)
	messages, err := consumer.Messages()
	must(n.t, err)
	defer messages.Stop()
	for len(n.received) < count {
		m, err := messages.Next(jetstream.NextMaxWait(patience))
		must(n.t, err)
		n.received = append(n.received, Received{m.Subject(), lowerNames(m.Headers()), m.Data()})
	}
	return n.received
}
