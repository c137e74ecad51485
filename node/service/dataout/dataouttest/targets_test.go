//go:build servers

package dataouttest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/codec/jsontext"
	"dormouse/internal/domain/decoder"
	"dormouse/internal/util/cputime"
	"dormouse/node/core/outbound"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/target"
)

// testEnv allows 127.0.0.1 alone.
func testEnv() target.Env {
	guard := &outbound.Guard{Targets: decoder.Targets{netip.MustParsePrefix("127.0.0.1/32")}}
	return target.Env{Guard: guard, Node: "n1", Subscription: "s1", Generation: 1}
}

func openWith(t testing.TB, c target.Config, env target.Env) target.Target {
	t.Helper()
	opened, err := target.Open(c, env)
	must(t, err)
	t.Cleanup(opened.Close)
	return opened
}

func open(t testing.TB, c target.Config) target.Target { return openWith(t, c, testEnv()) }

var lastID atomic.Int64

// message returns an event of a device. IDs rise with each call.
func message(device ids.Object, data string) feed.Message {
	return feed.Message{
		ID: fmt.Sprintf("%012d", lastID.Add(1)), Source: "/dormouse/c/acme", Tenant: "acme", Kind: changelog.Events, Action: changelog.Created,
		Type: "dormouse.event.created", Device: device, Endpoint: "urn:dev:" + device.String(), Time: time.UnixMilli(1767225600123), Data: []byte(data),
	}
}

// messages returns count events of the devices from first on, which take turns.
func messages(count int, first, devices ids.Object) (batch []feed.Message) {
	for i := range ids.Object(count) {
		batch = append(batch, message(first+i%devices, `{"text":"door"}`))
	}
	return batch
}

func sized(device ids.Object, size int) feed.Message {
	return message(device, `{"text":"`+strings.Repeat("x", size)+`"}`)
}

func deliver(t testing.TB, to target.Target, batch ...feed.Message) {
	t.Helper()
	if n, err := to.Send(t.Context(), batch); n != len(batch) || err != nil {
		t.Errorf("%d of %d messages were delivered: %v", n, len(batch), err)
	}
}

// wantFailure checks that the target fails, and not a message.
func wantFailure(t *testing.T, to target.Target, words string) {
	t.Helper()
	n, err := to.Send(t.Context(), messages(3, 1, 2))
	if _, refused := errors.AsType[*target.RefusedError](err); n != 0 || err == nil || refused {
		t.Fatalf("got %d, %#v; want a failure with %q", n, err, words)
	}
	if !strings.Contains(err.Error(), words) || strings.Contains(err.Error(), Password) {
		t.Errorf("got %q, want %q", err, words)
	}
	t.Log(err)
}

// deliverAroundRefusals sends as a subscription does: it halves a refused run, and sets a
// message aside when it is alone. Before that, nothing behind it of its device may have arrived.
func deliverAroundRefusals(t *testing.T, s interface{ Received() []Received }, to target.Target, batch []feed.Message) (setAside []string) {
	t.Helper()
	for limit := len(batch); len(batch) > 0; {
		n, err := to.Send(t.Context(), batch[:min(limit, len(batch))])
		batch, limit = batch[n:], len(batch)
		refusal, refused := errors.AsType[*target.RefusedError](err)
		switch {
		case err == nil:
		case !refused:
			t.Fatal(err)
		case refusal.Among > 1:
			limit = refusal.Among / 2
		default:
			for _, e := range decode(t, s.Received()) {
				if e.Subject == batch[0].Device.String() && e.ID > batch[0].ID {
					t.Errorf("message %s has overtaken the refused %s", e.ID, batch[0].ID)
				}
			}
			t.Log(err)
			setAside, batch = append(setAside, batch[0].ID), batch[1:]
		}
	}
	return setAside
}

type event struct {
	ID, Type, Subject string
	Data              struct {
		Text  string
		Count json.Number
	}
	topic string
}

func decode(t testing.TB, received []Received) (events []event) {
	for _, r := range received {
		e := event{topic: r.Topic}
		must(t, json.Unmarshal(r.Payload, &e))
		events = append(events, e)
	}
	return events
}

// await returns the first deliveries by ID once there are count, and checks their order.
func await(t testing.TB, s interface{ Received() []Received }, count int) (first map[string]event) {
	t.Helper()
	Eventually(t, func() error {
		first = map[string]event{}
		last := map[string]string{}
		for _, e := range decode(t, s.Received()) {
			if _, duplicate := first[e.ID]; !duplicate {
				if e.ID < last[e.Subject] {
					t.Fatalf("message %s of device %s came after %s", e.ID, e.Subject, last[e.Subject])
				}
				first[e.ID], last[e.Subject] = e, e.ID
			}
		}
		if len(first) != count {
			return fmt.Errorf("%d messages have arrived, want %d", len(first), count)
		}
		return nil
	})
	return first
}

func forEachType(t *testing.T, o Options, test func(*testing.T, Server)) {
	t.Parallel()
	for name, start := range Starters {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, start(t, o))
		})
	}
}

func TestShardsShareATarget(t *testing.T) {
	forEachType(t, Options{}, func(t *testing.T, s Server) {
		to := open(t, s.Config())
		var shards sync.WaitGroup
		for shard := range ids.Object(8) {
			shards.Go(func() {
				for range 3 {
					deliver(t, to, messages(100, 1+1000*shard, 1+shard*shard)...)
				}
			})
		}
		shards.Wait()
		deliver(t, to)
		await(t, s, 8*3*100)
	})
}

func TestTLS(t *testing.T) {
	forEachType(t, Options{TLS: true}, func(t *testing.T, s Server) {
		deliver(t, open(t, s.Config()), messages(20, 1, 5)...)

		strangers := NewCertificates(t)
		for _, c := range []struct {
			change func(*target.Config)
			words  string
		}{
			{func(c *target.Config) { c.CA = "" }, "unknown CA"},
			{func(c *target.Config) { c.CA = strangers.CA }, "unknown CA"},
			{func(c *target.Config) { c.URL = strings.Replace(c.URL, "127.0.0.1", "other.test", 1) }, "certificate is not valid"},
			// With TLS 1.3 the server's alert races with its reset, so the words differ.
			{func(c *target.Config) { c.Certificate, c.Key = "", "" }, ""},
			{func(c *target.Config) { c.Certificate, c.Key = strangers.Client, strangers.ClientKey }, ""},
		} {
			config, env := s.Config(), testEnv()
			env.Guard.Lookup = func(context.Context, string) ([]netip.Addr, error) {
				return []netip.Addr{netip.MustParseAddr("127.0.0.1")}, nil
			}
			c.change(&config)
			wantFailure(t, openWith(t, config, env), c.words)
		}
		await(t, s, 20)
	})
}

func TestRefusedBeforeAnyMessage(t *testing.T) {
	forEachType(t, Options{}, func(t *testing.T, s Server) {
		c := s.Config()
		if c.Type == "webhook" {
			c.Secret = "whsec_" + strings.Repeat("A", 32)
			wantFailure(t, open(t, c), "401 Unauthorized")
		} else {
			c.Password += "?"
			words := "rejected the credentials"
			switch c.Type {
			case "postgresql":
				words = "rejected the login"
			case "kafka": // a broker may just close the connection
				words = "the credentials"
			}
			wantFailure(t, open(t, c), words)
		}

		c = s.Config()
		c.TLS, c.URL = new(true), strings.Replace(c.URL, "http:", "https:", 1)
		wantFailure(t, open(t, c), "TLS")

		env := testEnv()
		env.Guard = &outbound.Guard{}
		wantFailure(t, openWith(t, s.Config(), env), "the address is 127.0.0.1, which is not a public address: to allow it, add it to --outbound-targets")
		await(t, s, 0)
	})
}

func TestServerComesBack(t *testing.T) {
	forEachType(t, Options{}, func(t *testing.T, s Server) {
		to, batch := open(t, s.Config()), messages(3000, 1, 7)
		var delivered, failures atomic.Int64
		done := make(chan struct{})
		go func() {
			defer close(done)
			for left := batch; len(left) > 0 && t.Context().Err() == nil; {
				if len(left) <= 50 && failures.Load() == 0 {
					left = batch // the server was too slow to stop
				}
				n, err := to.Send(t.Context(), left[:min(50, len(left))])
				left = left[n:]
				delivered.Add(int64(n))
				if _, refused := errors.AsType[*target.RefusedError](err); refused {
					t.Errorf("an outage refused a message: %v", err)
				}
				if err != nil {
					failures.Add(1)
					<-time.After(10 * time.Millisecond)
				}
			}
		}()
		reaches := func(counter *atomic.Int64, least int64) func() error {
			return func() error {
				if n := counter.Load(); n < least {
					return fmt.Errorf("%d, want %d", n, least)
				}
				return nil
			}
		}
		Eventually(t, reaches(&delivered, 100))
		s.Stop()
		Eventually(t, reaches(&failures, 2))
		wantFailure(t, open(t, s.Config()), "no server is listening at this address")
		s.Start()
		<-done
		await(t, s, len(batch))
	})
}

// stuckConn is a connection to a server that has stopped reading, once stuck is set.
type stuckConn struct {
	net.Conn
	stuck          *atomic.Bool
	unblocked      context.Context
	unblock, close func()
}

func (c *stuckConn) Write(p []byte) (int, error) {
	if c.stuck.Load() {
		<-c.unblocked.Done()
		return 0, os.ErrDeadlineExceeded
	}
	return c.Conn.Write(p)
}

// SetWriteDeadline frees a stuck Write, if the deadline has passed.
func (c *stuckConn) SetWriteDeadline(at time.Time) error {
	if c.stuck.Load() && !at.IsZero() && !at.After(time.Now()) {
		c.unblock()
	}
	return c.Conn.SetWriteDeadline(at)
}

func (c *stuckConn) Close() error {
	defer c.close()
	return c.Conn.Close()
}

func TestServerHangs(t *testing.T) {
	forEachType(t, Options{}, func(t *testing.T, s Server) {
		var stuck atomic.Bool
		var connections atomic.Int64
		env := testEnv()
		env.Guard.Dial = func(_ context.Context, network, address string) (net.Conn, error) {
			conn, err := net.Dial(network, address)
			if err != nil {
				return nil, err
			}
			connections.Add(1)
			closed, cancel := context.WithCancel(context.Background())
			context.AfterFunc(closed, func() { connections.Add(-1) })
			unblocked, unblock := context.WithCancel(closed)
			return &stuckConn{conn, &stuck, unblocked, unblock, cancel}, nil
		}
		connected, cancelled, fresh := openWith(t, s.Config(), env), openWith(t, s.Config(), env), openWith(t, s.Config(), env)
		deliver(t, connected, message(1, "{}"))
		deliver(t, cancelled, message(1, "{}"))
		stuck.Store(true)

		var both sync.WaitGroup
		for _, to := range []target.Target{connected, fresh} {
			both.Go(func() {
				if n, err := to.Send(t.Context(), messages(3, 1, 2)); n != 0 || err == nil || err.Error() != "the server did not respond in time" {
					t.Errorf("got %d, %v", n, err)
				}
			})
		}
		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(100*time.Millisecond, cancel)
		began := time.Now()
		if n, err := cancelled.Send(ctx, messages(3, 1, 2)); n != 0 || !errors.Is(err, context.Canceled) || time.Since(began) > 10*time.Second {
			t.Errorf("a cancelled Send returned %d, %v after %v", n, err, time.Since(began))
		}
		both.Wait()

		stuck.Store(false)
		for _, to := range []target.Target{connected, cancelled, fresh} {
			deliver(t, to, message(1, "{}"))
			to.Close()
		}
		await(t, s, 5)
		Eventually(t, func() error {
			if n := connections.Load(); n > 0 {
				return fmt.Errorf("%d connections are still open", n)
			}
			return nil
		})
	})
}

// oddNames have their level of a topic as value.
var oddNames = map[string]string{
	"a/b": "a%2Fb", "+": "%2B", "#": "%23", "*": "%2A", ">": "%3E", "a..b": "a%2E%2Eb", "$SYS": "%24SYS", "a b": "a%20b",
	"a\x00b": "a%00b", "a\r\nPUB x 0\r\n": "a%0D%0APUB%20x%200%0D%0A", "\uffff": "%EF%BF%BF", "a\xffb": "a%FFb", "%2B": "%252B",
	"{kind}": "%7Bkind%7D", `'");--\`: "%27%22%29%3B--%5C", `\u0000`: "%5Cu0000", "NULL": "NULL", "~": "%7E", "": "~", "urn:imei:1-_": "urn:imei:1-_",
	strings.Repeat("/", 250): strings.Repeat("%2F", 250),
}

func TestOddNamesAndValues(t *testing.T) {
	forEachType(t, Options{}, func(t *testing.T, s Server) {
		c := s.Config()
		prefix := map[string]string{"mqtt": "dormouse/acme/events/", "nats": "dormouse.acme.events."}[c.Type]
		if prefix != "" {
			c.Topic = strings.NewReplacer("acme", "{tenant}", "events", "{kind}").Replace(prefix) + "{endpoint}"
		}
		var batch []feed.Message
		for name := range oddNames {
			m := message(1<<64-1, `{"count":18446744073709551615,"vs":"NaN","text":`+string(jsontext.AppendString(nil, name))+"}")
			m.Endpoint = name
			batch = append(batch, m)
		}
		deliver(t, open(t, c), batch...)

		arrived := await(t, s, len(batch))
		for _, m := range batch {
			e, text := arrived[m.ID], strings.ToValidUTF8(m.Endpoint, "\uFFFD")
			if p, is := s.(*Postgres); is {
				text = strings.ReplaceAll(text, "\x00", "\uFFFD")
				if got := p.Query("SELECT endpoint FROM dormouse_messages WHERE id = '" + m.ID + "'")[0][0]; got != text {
					t.Errorf("the endpoint %q became %q", m.Endpoint, got)
				}
			}
			if e.Data.Text != text || e.Data.Count != "18446744073709551615" || e.Subject != "18446744073709551615" {
				t.Errorf("%q arrived as %+v", m.Endpoint, e)
			}
			if prefix != "" && e.topic != prefix+oddNames[m.Endpoint] {
				t.Errorf("%q has the topic %q", m.Endpoint, e.topic)
			}
		}
	})
}

func TestGapAndDataAlone(t *testing.T) {
	forEachType(t, Options{}, func(t *testing.T, s Server) {
		c := s.Config()
		gap := feed.Message{ID: "gap-1", Source: "/dormouse/c/acme", Tenant: "acme", Type: feed.TypeGap, Time: time.Now(), Data: []byte(`{"shard":3}`)}
		deliver(t, open(t, c), gap)
		topic := map[string]string{"webhook": "/hook", "mqtt": "dormouse/acme/gap/0", "nats": "dormouse.acme.gap.0", "kafka": "0"}[c.Type]
		if e := await(t, s, 1)["gap-1"]; e.Type != feed.TypeGap || e.Subject != "" || e.topic != topic {
			t.Errorf("the gap arrived as %+v", e)
		}
		if !slices.Contains(target.Fields(c.Type), "format") {
			return
		}
		c.Format = "data"
		m := message(7, `{"id":"only","subject":"7"}`)
		deliver(t, open(t, c), m)
		await(t, s, 2)
		all := s.Received()
		r := all[slices.IndexFunc(all, func(r Received) bool { return string(r.Payload) == string(m.Data) })]
		prefix := map[string]string{"webhook": "ce-", "nats": "ce-", "kafka": "ce_"}[c.Type]
		if h := r.Header; h[prefix+"id"] != m.ID || h[prefix+"type"] != m.Type || h[prefix+"subject"] != "7" || h[prefix+"endpoint"] != feed.EncodeEndpoint(m.Endpoint, true) || h["content-type"] != "application/json" {
			t.Errorf("the headers are %v", h)
		}
	})
}

// BenchmarkTargets sends measurements of 450 bytes from 8 shards in batches of 500. The servers
// and the readers of the webhook and of MQTT run on the same processors.
func BenchmarkTargets(b *testing.B) {
	const shards, size = 8, 500
	for _, name := range []string{"webhook", "webhook-batch", "mqtt", "nats", "kafka", "postgresql"} {
		b.Run(name, func(b *testing.B) {
			typeName, batched := strings.CutSuffix(name, "-batch")
			c := Starters[typeName](b, Options{}).Config()
			if batched {
				c.Batch = 100
			}
			to := open(b, c)
			deliver(b, to, message(1, "{}"))
			before := cputime.Used()
			for b.Loop() {
				var running sync.WaitGroup
				for shard := range ids.Object(shards) {
					running.Go(func() {
						batch := make([]feed.Message, size)
						for i := range batch {
							batch[i] = measurement(1<<60+shard<<10+ids.Object(i%100), `"c8y_Temperature":{"T":{"value":21.5,"unit":"C"}}`)
						}
						deliver(b, to, batch...)
					})
				}
				running.Wait()
			}
			b.ReportMetric(float64(b.N*shards*size)/b.Elapsed().Seconds(), "messages/s")
			b.ReportMetric(float64((cputime.Used()-before).Microseconds())/float64(b.N*shards*size), "cpu-µs/message")
		})
	}
}

func measurement(device ids.Object, fragments string) feed.Message {
	m := message(device, `{"id":"1","self":"/measurement/measurements/1","source":{"id":"`+device.String()+`","self":"/inventory/managedObjects/`+
		device.String()+`"},"time":"2025-05-06T07:08:09.010Z","type":"heat",`+fragments+"}")
	m.Kind, m.Type = changelog.Measurements, "dormouse.measurement.created"
	return m
}
