//go:build servers

package dataouttest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dormouse/actors/changelog"
	"dormouse/codec/series"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/target"
)

// wantSetAside sends a batch with one bad message, which alone must be missing afterwards.
func wantSetAside(t *testing.T, s interface{ Received() []Received }, to target.Target, bad func() feed.Message) {
	t.Helper()
	before := map[string]bool{}
	for _, e := range decode(t, s.Received()) {
		before[e.ID] = true
	}
	batch := slices.Concat(messages(20, 1, 3), []feed.Message{bad()}, messages(20, 1, 3))
	if got := deliverAroundRefusals(t, s, to, batch); !slices.Equal(got, []string{batch[20].ID}) {
		t.Errorf("%v were set aside, want %s", got, batch[20].ID)
	}
	await(t, s, len(before)+40)
}

func TestWebhookRotationAndBatches(t *testing.T) {
	t.Parallel()
	w := StartWebhook(t, Options{})
	const other = "whsec_AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"
	for _, secrets := range []target.Secrets{{Secret: other, PreviousSecret: Secret}, {Secret: Secret, PreviousSecret: other}} {
		for _, size := range []int{0, 4} {
			c := w.Config()
			c.Secrets, c.Batch = secrets, size
			deliver(t, open(t, c), messages(10, 1, 3)...)
		}
	}
	await(t, w, 40)
}

func TestMosquittoRefuses(t *testing.T) {
	t.Parallel()
	for _, limit := range []string{"max_packet_size 2000", "message_size_limit 2000"} {
		m := StartMosquitto(t, Options{Settings: limit})
		c := m.Config()
		wantSetAside(t, m, open(t, c), func() feed.Message { return sized(2, 2000) })
		c.Topic = "denied/{deviceId}"
		wantFailure(t, open(t, c), "the broker does not allow the user to publish to denied/")
	}
}

func TestNATSRefuses(t *testing.T) {
	t.Parallel()
	n := StartNATS(t, Options{})
	c := n.Config()
	to := open(t, c)
	wantSetAside(t, n, to, func() feed.Message { return sized(2, 1<<20) })
	n.ConfigureStream(jetstream.StreamConfig{MaxMsgSize: 2000})
	wantSetAside(t, n, to, func() feed.Message { return sized(2, 2000) })

	// What a full stream has refused must not count as a duplicate later.
	n.ConfigureStream(jetstream.StreamConfig{MaxMsgs: 85, Discard: jetstream.DiscardNew})
	batch := messages(20, 1, 1)
	if count, err := to.Send(t.Context(), batch); count != 5 || fmt.Sprint(err) != "the JetStream stream is full or cannot store messages: maximum messages exceeded" {
		t.Errorf("a full stream gave %d, %v", count, err)
	}
	n.ConfigureStream(jetstream.StreamConfig{})
	deliver(t, to, batch[5:]...)
	await(t, n, 100)

	c.Topic = "elsewhere.{kind}"
	wantFailure(t, open(t, c), "no JetStream stream is configured for the subject elsewhere.events")
	c.Topic = "denied.{kind}"
	wantFailure(t, open(t, c), `the user lacks a permission on the NATS server: Publish to "denied.events"`)
}

func TestNATSDropsOnlyTrueDuplicates(t *testing.T) {
	t.Parallel()
	n, m := StartNATS(t, Options{}), message(1, "{}")
	for i, step := range []struct {
		node, subscription string
		generation         uint64
		want               int
	}{{"n1", "a", 1, 1}, {"n2", "a", 1, 1}, {"n1", "a", 2, 2}, {"n1", "b", 2, 3}} {
		env := testEnv()
		env.Node, env.Subscription, env.Generation = step.node, step.subscription, step.generation
		deliver(t, openWith(t, n.Config(), env), m)
		if got := len(n.Received()); got != step.want {
			t.Errorf("step %d: the stream has %d messages, want %d", i, got, step.want)
		}
	}
}

type kafkaTopic struct {
	*Kafka
	name string
}

func (k kafkaTopic) Received() []Received { return k.ReceivedAt(k.name) }

func TestKafkaRefuses(t *testing.T) {
	t.Parallel()
	k := StartKafka(t, Options{}, kfake.EnableACLs(), kfake.User("PLAIN", "reader", Password, kfake.ACL{
		Resource: kmsg.ACLResourceTypeTopic, Name: "dormouse", Pattern: kmsg.ACLResourcePatternTypeLiteral, Operation: kmsg.ACLOperationRead, Allow: true,
	}))
	c := k.Config()
	wantSetAside(t, k, open(t, c), func() feed.Message { return sized(2, 1<<20) })
	must(t, k.Cluster.CreateTopic("small", 2, map[string]string{"max.message.bytes": "2000"}))
	c.Topic = "small"
	wantSetAside(t, kafkaTopic{k, "small"}, open(t, c), func() feed.Message { return sized(2, 2000) })

	c.Topic = "missing"
	wantFailure(t, open(t, c), "the topic missing does not exist")
	c.Topic, c.SASL, c.User = "", "plain", "reader"
	wantFailure(t, open(t, c), "the broker does not allow the user to write to the topic dormouse")
	c.SASL, c.User, c.Password = "", "", ""
	wantFailure(t, open(t, c), "whether the broker requires TLS or SASL")
}

func TestKafkaOptions(t *testing.T) {
	t.Parallel()
	k := StartKafka(t, Options{})
	for i, compression := range []string{"none", "gzip", "snappy", "lz4", "zstd"} {
		c := k.Config()
		c.Compression, c.SASL = compression, []string{"plain", "scram-sha-256", "scram-sha-512"}[i%3]
		c.Brokers, c.URL = []string{loopback(k.port)}, "kafka://"+loopback(freePort(t))
		deliver(t, open(t, c), append(messages(9, 1, 3), sized(1, 997_000))...)
	}
	for _, e := range await(t, k, 50) {
		if e.topic != e.Subject {
			t.Errorf("device %s has the key %s", e.Subject, e.topic)
		}
	}
}

// The brokers listen at 127.0.0.2, and announce that. The guard allows only a relay at 127.0.0.1.
func TestKafkaAnnouncesBarredAddress(t *testing.T) {
	t.Parallel()
	k := StartKafka(t, Options{}, kfake.ListenFn(func(network, address string) (net.Listener, error) {
		return net.Listen(network, strings.Replace(address, "127.0.0.1", "127.0.0.2", 1))
	}))
	env := testEnv()
	env.Guard.Dial = func(_ context.Context, network, address string) (net.Conn, error) {
		if address != loopback(k.port) {
			t.Errorf("%s was dialled", address)
		}
		return net.Dial(network, fmt.Sprint("127.0.0.2:", k.port))
	}
	to := openWith(t, k.Config(), env)
	wantFailure(t, to, "cannot connect to the broker 127.0.0.2:")
	wantFailure(t, to, "the address is 127.0.0.2, which is not a public address: to allow it, add it to --outbound-targets")

	env = testEnv()
	env.Guard.Targets = append(env.Guard.Targets, netip.MustParsePrefix("127.0.0.2/32"))
	c := k.Config()
	c.URL = fmt.Sprint("kafka://127.0.0.2:", k.port)
	deliver(t, openWith(t, c, env), messages(5, 1, 5)...)
}

func TestPostgresRows(t *testing.T) {
	t.Parallel()
	p := StartPostgres(t, Options{})
	m := measurement(1<<64-1, `"a\u0000\"":{"T":{"value":21.5,"unit":"°C"},"n":{"value":18446744073709551615}},"b":{"x":{"value":-1.5e-7}},"note":"\ud800 \ud83d\ude00"`)
	var nodes sync.WaitGroup
	for range 4 { // all miss the tables at once, and send the same message
		nodes.Go(func() { deliver(t, open(t, p.Config()), m) })
	}
	nodes.Wait()
	got := fmt.Sprint(p.Query(`SELECT time, type, tenant, device, fragment, series, value, unit IS NULL FROM dormouse_measurements ORDER BY position`),
		p.Query(`SELECT time, data->>'note' FROM dormouse_messages`))
	const row = "[2025-05-06 07:08:09.01+00 heat acme 18446744073709551615 "
	if want := "[" + row + "a\uFFFD\" T 21.5 f] " + row + "a\uFFFD\" n 18446744073709551615 t] " + row + "b x -0.00000015 t]] [[2026-01-01 00:00:00.123+00 \uFFFD 😀]]"; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	to := open(t, p.Config())
	wantSetAside(t, p, to, func() feed.Message { return message(2, `{"n":1e999999}`) })
	wantSetAside(t, p, to, func() feed.Message { return measurement(2, `"a":{"b":{"value":"NaN"}}`) })

	p.Query(`DROP TABLE dormouse_messages`)
	deliver(t, to, message(1, "{}"))
	await(t, p, 1)
}

// measurementChanges returns a function that makes the next message about one of several measurements with the same time.
func measurementChanges() func(action changelog.Action, n uint16, value int) feed.Message {
	at := time.Date(2025, 5, 6, 7, 8, 9, 0, time.UTC)
	var cursor changelog.Cursor
	return func(action changelog.Action, n uint16, value int) feed.Message {
		id := series.Key{Device: 1<<64 - 1, Time: at.UnixMilli(), N: n}.ID()
		m := measurement(1<<64-1, "")
		cursor.Number++
		m.ID = cursor.ID(0)
		m.Action = action
		m.Data = fmt.Appendf(nil, `{"id":%q,"type":"heat","source":{"id":"7"},"time":%q,"a":{"b":{"value":%d}}}`, id, at.Format(time.RFC3339), value)
		if action == changelog.Deleted {
			m.Type = "dormouse.measurement.deleted"
		}
		return m
	}
}

func TestPostgresReplacesMeasurementsThatAreDecodedAgain(t *testing.T) {
	t.Parallel()
	p := StartPostgres(t, Options{})
	to := open(t, p.Config())
	next := measurementChanges()
	log := []feed.Message{next(changelog.Created, 0, 1), next(changelog.Created, 1, 2), next(changelog.Deleted, 0, 0), next(changelog.Created, 0, 10)}
	for _, batch := range [][]feed.Message{log, log[2:3], log} { // messages may be delivered again
		deliver(t, to, batch...)
		if got := fmt.Sprint(p.Query(`SELECT value FROM dormouse_measurements ORDER BY value`)); got != "[[2] [10]]" {
			t.Errorf("the values are %s", got)
		}
	}

	p.Query(`CREATE ROLE writer LOGIN PASSWORD '` + Password + `'; GRANT INSERT ON ALL TABLES IN SCHEMA public TO writer`)
	c := p.Config()
	c.User = "writer"
	_, err := open(t, c).Send(t.Context(), []feed.Message{next(changelog.Deleted, 1, 0)})
	refusal, isRefused := errors.AsType[*target.RefusedError](err)
	if !isRefused || !strings.Contains(refusal.Reason, "SELECT and DELETE") {
		t.Errorf("a deletion without the privileges: %v", err)
	}
}

func TestPostgresPrivileges(t *testing.T) {
	t.Parallel()
	p := StartPostgres(t, Options{})
	p.Query(`CREATE ROLE writer LOGIN PASSWORD '` + Password + `'; CREATE SCHEMA "I-o"; GRANT USAGE ON SCHEMA "I-o" TO writer`)
	admin := p.Config()
	admin.Schema = "I-o"
	c := admin
	c.User = "writer"
	writer := open(t, c)
	wantFailure(t, writer, "the database tables do not exist and cannot be created: PostgreSQL returned an error: permission denied for schema I-o")
	deliver(t, open(t, admin), message(1, "{}"))
	wantFailure(t, writer, "permission denied for table")
	p.Query(`GRANT INSERT ON ALL TABLES IN SCHEMA "I-o" TO writer`)
	deliver(t, writer, measurement(1, `"a":{"b":{"value":1}}`))

	locker := p.Connect()
	must(t, locker.Exec(t.Context(), `BEGIN; LOCK "I-o".dormouse_messages`).Close())
	wantFailure(t, writer, "statement timeout")
	locker.Close(t.Context())

	c.URL += "x"
	wantFailure(t, open(t, c), `database "postgresx" does not exist`)
}

func TestPostgresIgnoresEnvironment(t *testing.T) {
	p, home := StartPostgres(t, Options{}), t.TempDir()
	must(t, os.WriteFile(filepath.Join(home, ".pgpass"), []byte("*:*:*:*:"+Password+"\n"), 0o600))
	missing := filepath.Join(home, "missing")
	for name, value := range map[string]string{
		"HOME": home, "PGPASSWORD": Password, "PGHOST": home, "PGPORT": "x", "PGOPTIONS": "-c default_transaction_read_only=on",
		"PGSSLMODE": "verify-full", "PGSSLROOTCERT": missing, "PGSSLCERT": missing, "PGSSLKEY": missing, "PGREQUIREAUTH": "gss",
		"PGTARGETSESSIONATTRS": "standby", "PGCHANNELBINDING": "require", "PGSSLNEGOTIATION": "direct", "PGTZ": "Nowhere",
	} {
		t.Setenv(name, value)
	}
	c := p.Config()
	deliver(t, open(t, c), message(1, "{}"))
	c.Password = ""
	wantFailure(t, open(t, c), "the server rejected the login")
}

func TestPostgresWithACertificateForAnotherName(t *testing.T) {
	t.Parallel()
	p := StartPostgres(t, Options{TLS: true})
	c, env := p.Config(), testEnv()
	env.Guard.Lookup = func(context.Context, string) ([]netip.Addr, error) {
		return []netip.Addr{netip.MustParseAddr("127.0.0.1")}, nil
	}
	c.URL = strings.Replace(c.URL, "127.0.0.1", "db.test", 1)
	wantFailure(t, openWith(t, c, env), `set "verify" to "ca"`)
	stranger := NewCertificates(t).CA
	c.Verify, c.CA = "ca", strings.Repeat(stranger, 300)+c.CA // a large bundle
	deliver(t, openWith(t, c, env), message(1, "{}"))
	c.CA = stranger
	wantFailure(t, openWith(t, c, env), "unknown CA")
	c.CA = ""
	if _, err := target.Open(c, env); err == nil {
		t.Error("any certificate of a public CA would do")
	}
}

func TestPostgresDeviceTime(t *testing.T) {
	t.Parallel()
	p := StartPostgres(t, Options{})
	send := func() {
		values, device := message(1, `{"senMLMessage":[{"bn":"/3/0/","bt":1700000000.123,"n":"9","v":5}]}`), message(1, `{"time":"2020-01-01T00:00:00.000Z"}`)
		values.Type, device.Type = "dormouse.values.received", "dormouse.device.updated"
		deliver(t, open(t, p.Config()), measurement(1, `"a":{"b":{"value":1}}`), values, device, message(1, `{"time":"0000-01-01T00:00:00.000Z"}`))
	}
	send()
	p.Query(`TRUNCATE dormouse_messages; ALTER TABLE dormouse_messages DROP device_time`) // as release 0.2.0 makes it
	send()
	p.Query(`ALTER TABLE dormouse_messages ADD device_time timestamptz`)
	send()
	if got := fmt.Sprint(p.Query(`SELECT device_time FROM dormouse_messages ORDER BY id`)); got != "[[] [] [] [] [2023-11-14 22:13:20.123+00] [] [2025-05-06 07:08:09.01+00] []]" {
		t.Error(got)
	}
}
