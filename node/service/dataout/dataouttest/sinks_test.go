//go:build servers

package dataouttest

import (
	"bytes"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"dormouse/node/service/dataout/target"
)

// sink is a server under load. It keeps no messages in this process, except for Kafka's fake.
type sink struct {
	Server
	config target.Config
	count  func() int             // of the messages that it has
	delays func() []time.Duration // of each message since its commit, if the sink is timed
}

// startSink starts the server of a type of target, or of "webhook-batch". If it is timed, a
// consumer notes when each message arrives.
func startSink(b *testing.B, name string, timed bool) *sink {
	typeName, batched := strings.CutSuffix(name, "-batch")
	var o Options
	if typeName == "postgresql" && timed {
		o.Settings = "track_commit_timestamp = on"
	}
	s := &sink{Server: Starters[typeName](b, o)}
	if s.config = s.Config(); batched {
		s.config.Batch = 100
	}
	switch server := s.Server.(type) {
	case *Webhook:
		s.consume(&server.inbox)
	case *Mosquitto:
		s.consume(&server.inbox)
	case *NATS:
		s.watchNATS(b, server, timed)
	case *Kafka:
		s.watchKafka(b, server, timed)
	case *Postgres:
		s.watchPostgres(b, server)
	}
	return s
}

// consume counts and times what comes to an inbox.
func (s *sink) consume(in *inbox) {
	var delays []time.Duration
	in.mu.Lock()
	defer in.mu.Unlock()
	in.divert = func(r Received) {
		_, id, _ := bytes.Cut(r.Payload, []byte(`"id":"`))
		id, _, _ = bytes.Cut(id, []byte(`"`))
		delays = append(delays, time.Since(commitTime(string(id))))
	}
	s.delays = func() []time.Duration {
		in.mu.Lock()
		defer in.mu.Unlock()
		return delays
	}
	s.count = func() int { return len(s.delays()) }
}

// commitTime reads from a message's ID when its commit began. Any other text gives 1970, which
// misses every goal.
func commitTime(id string) time.Time {
	_, number, _ := strings.Cut(id, "-")
	number, _, _ = strings.Cut(number, "-")
	micros, _ := strconv.ParseInt(number, 10, 64)
	return time.UnixMicro(micros)
}

func (s *sink) watchNATS(b *testing.B, n *NATS, timed bool) {
	if timed {
		in := new(inbox)
		s.consume(in)
		_, err := n.js.Conn().Subscribe("dormouse.>", func(m *nats.Msg) { in.add(Received{Payload: m.Data}) })
		must(b, err)
		return
	}
	s.count = func() int {
		stream, err := n.js.Stream(patient(b), "dormouse")
		must(b, err)
		return int(stream.CachedInfo().State.Msgs)
	}
}

func (s *sink) watchKafka(b *testing.B, k *Kafka, timed bool) {
	if timed {
		in := new(inbox)
		s.consume(in)
		client, err := kgo.NewClient(kgo.SeedBrokers(loopback(k.port)), kgo.ConsumeTopics("dormouse"), kgo.DisableClientMetrics(),
			kgo.SASL(plain.Auth{User: User, Pass: Password}.AsMechanism()))
		must(b, err)
		b.Cleanup(client.Close)
		go func() {
			for ctx := b.Context(); ctx.Err() == nil; {
				client.PollFetches(ctx).EachRecord(func(r *kgo.Record) { in.add(Received{Payload: r.Value}) })
			}
		}()
		return
	}
	s.count = func() (count int) {
		for _, partition := range k.Cluster.PartitionInfos("dormouse") {
			count += int(partition.HighWatermark)
		}
		return count
	}
}

func (s *sink) watchPostgres(b *testing.B, p *Postgres) {
	s.count = func() int {
		count, err := strconv.Atoi(p.Query(`SELECT count(*) FROM dormouse_measurements`)[0][0])
		must(b, err)
		return count
	}
	s.delays = func() (delays []time.Duration) {
		for _, row := range p.Query(`SELECT id, (extract(epoch FROM pg_xact_commit_timestamp(xmin)) * 1000000)::bigint FROM dormouse_messages`) {
			micros, err := strconv.ParseInt(row[1], 10, 64)
			must(b, err)
			delays = append(delays, time.UnixMicro(micros).Sub(commitTime(row[0])))
		}
		return delays
	}
}
