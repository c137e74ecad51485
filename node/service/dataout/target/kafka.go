package target

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"dormouse/node/core/outbound"
	"dormouse/node/service/dataout/feed"
)

const (
	maxBrokers = 8
	// maxRecord is the maximum payload size of a Kafka record, in bytes. Together with its headers,
	// such a record fits into the client library's batch of 1,000,012 bytes, which brokers accept by
	// default.
	maxRecord = 998_000
	// maxKafkaResponse is the maximum size of a Kafka response, in bytes. It limits the memory that a
	// broker can make the node allocate.
	maxKafkaResponse = 4 << 20
)

func init() {
	targetTypes["kafka"] = &targetType{
		fields:  "url brokers user password sasl topic format compression tls ca certificate key",
		schemes: []scheme{{"kafka", "9092", false}},
		example: "kafka://kafka.example.com:9092",
		check:   checkKafka, open: openKafka,
	}
}

var kafkaTopic = regexp.MustCompile(`^[A-Za-z0-9._-]{1,249}$`)

var kafkaCodecs = map[string]kgo.CompressionCodec{
	"": kgo.NoCompression(), "none": kgo.NoCompression(), "gzip": kgo.GzipCompression(),
	"snappy": kgo.SnappyCompression(), "lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
}

// checkKafka validates the options that are specific to a Kafka target.
func checkKafka(c *Config) error {
	switch _, known := kafkaCodecs[c.Compression]; {
	case !known:
		return fieldError("compression", "%.40q is not valid: it must be none, gzip, snappy, lz4 or zstd", c.Compression)
	case len(c.Brokers) > maxBrokers:
		return fieldError("brokers", "must not list more than %d brokers", maxBrokers)
	case c.Topic != "" && (!kafkaTopic.MatchString(c.Topic) || c.Topic == "." || c.Topic == ".."):
		return fieldError("topic", "must be a name of at most 249 letters, digits, '.', '_' or '-', without placeholders")
	case c.User == "" && (c.SASL != "" || c.Password != ""):
		return fieldError("user", "is required when sasl or password is set")
	case c.User != "" && c.saslMechanism() == nil:
		return fieldError("sasl", "must be plain, scram-sha-256 or scram-sha-512 when user is set")
	case c.User != "" && c.Password == "":
		return fieldError("password", "is required when user is set")
	}
	return c.checkBareURL()
}

// saslMechanism returns the Kafka SASL mechanism that c.SASL names, with the Config's user and
// password. It returns nil for an unknown name.
func (c *Config) saslMechanism() sasl.Mechanism {
	switch c.SASL {
	case "plain":
		return plain.Auth{User: c.User, Pass: c.Password}.AsMechanism()
	case "scram-sha-256":
		return scram.Auth{User: c.User, Pass: c.Password}.AsSha256Mechanism()
	case "scram-sha-512":
		return scram.Auth{User: c.User, Pass: c.Password}.AsSha512Mechanism()
	}
	return nil
}

// kafkaTarget is a Target that produces records to one Kafka topic. It uses the device ID as the record key,
// and waits until all in-sync replicas have acknowledged each record.
//
// When a record fails, the client library also fails all records that are already queued behind it in the
// same partition. Two rules follow from this behavior:
//
//   - A whole batch is queued before any of it is sent. A record that was queued after the failure would
//     still be sent, out of order.
//   - Only one batch is sent at a time, so that a rejected record does not also fail the batches of other
//     shards.
type kafkaTarget struct {
	*Config
	*redialer[*kafkaClient]
	env   Env
	topic string
}

type kafkaClient struct {
	*kgo.Client
	// knowsTopic is true once a record has been delivered. Until then, the client library does not know
	// the topic's partitions, and starts sending while it is still buffering records one by one.
	knowsTopic bool
}

func openKafka(c *Config, env Env) Target {
	t := &kafkaTarget{Config: c, env: env, topic: cmp.Or(c.Topic, "dormouse")}
	t.redialer = newRedialer(true, t.connectKafka)
	return t
}

// connectKafka creates a Kafka client, and pings a broker to verify the connection and the login. The client
// dials only addresses that the outbound.Guard allows. It is closed when l, which represents the connection's
// lifetime, ends.
func (t *kafkaTarget) connectKafka(l *link) (*kafkaClient, error) {
	seeds, config := append([]string{t.address()}, t.Brokers...), t.tlsConfig()
	options := []kgo.Opt{
		kgo.SeedBrokers(seeds...), kgo.ClientID(t.env.clientName()), kgo.DefaultProduceTopic(t.topic),
		kgo.ManualFlushing(), kgo.ProducerBatchCompression(kafkaCodecs[t.Compression]), kgo.DisableClientMetrics(),
		kgo.AllowAutoTopicCreation(), kgo.UnknownTopicRetries(2), kgo.MetadataMinAge(250 * time.Millisecond),
		kgo.RecordRetries(5), kgo.BrokerMaxReadBytes(maxKafkaResponse), kgo.FetchMaxBytes(maxKafkaResponse),
		kgo.Dialer(func(ctx context.Context, _, address string) (net.Conn, error) {
			conn, err := t.env.Guard.DialTLS(ctx, address, config)
			if err == nil {
				return l.closeWithLink(conn), nil
			}
			// If the address is not allowed or the TLS handshake fails, end the link immediately. The
			// library would retry until the timeout, and the cause would be lost.
			switch _, barred := errors.AsType[*outbound.TargetError](err); {
			case ctx.Err() == context.Canceled || !barred && !errors.Is(err, outbound.ErrHandshake):
			case slices.Contains(seeds, address):
				l.end(t.explain(err))
			default:
				l.end(fmt.Errorf("cannot connect to the broker %s, which the Kafka cluster advertises: %w", t.excerpt(address), t.explain(err)))
			}
			return nil, err
		}),
	}
	if t.User != "" {
		options = append(options, kgo.SASL(t.saslMechanism()))
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		return nil, t.explain(err)
	}
	context.AfterFunc(l.life, client.Close)
	if err := client.Ping(l.life); err != nil {
		err = t.explainKafka(err)
		if err == errHungUp {
			err = errors.New("the broker closed the connection: check the credentials, and whether the broker requires TLS or SASL")
		}
		return nil, err
	}
	return &kafkaClient{Client: client}, nil
}

func (t *kafkaTarget) Send(ctx context.Context, batch []feed.Message) (int, error) {
	records, refusal := t.encodeRecords(batch)
	return t.use(ctx, func(ctx context.Context, l *link, client *kafkaClient) (n int, err error) {
		if !client.knowsTopic && len(records) > 0 {
			if n, err = t.produce(l, client, records[:1]); err != nil {
				return n, err
			}
			client.knowsTopic = true
		}
		more, err := t.produce(l, client, records[n:])
		return n + more, cmp.Or(err, refusal)
	})
}

// encodeRecords converts a batch of messages into Kafka records. If a message is too large, it returns only
// the records before that message, and a *RefusedError. Stopping there preserves the order, because the
// client library would fail only the oversized record and still send the later ones.
func (t *kafkaTarget) encodeRecords(batch []feed.Message) (records []*kgo.Record, refusal error) {
	contentType := kgo.RecordHeader{Key: "content-type", Value: []byte(t.contentType())}
	for i := range batch {
		m := &batch[i]
		r := &kgo.Record{Key: []byte(m.Device.String()), Value: t.payload(m), Headers: []kgo.RecordHeader{contentType}}
		if len(r.Value) > maxRecord {
			return records, &RefusedError{fmt.Sprintf("the message has %d bytes, which exceeds the Kafka limit of %d bytes", len(r.Value), maxRecord), 1}
		}
		for name, value := range t.attributes(m) {
			r.Headers = append(r.Headers, kgo.RecordHeader{Key: "ce_" + name, Value: []byte(value)})
		}
		records = append(records, r)
	}
	return records, nil
}

// produce sends records to Kafka, and returns the number of records before the first failure. It waits until
// every record has succeeded or failed, or the connection l has ended. After any failure other than a
// rejected record, it ends l. The client is then discarded, so that its buffered records cannot be sent
// later.
func (t *kafkaTarget) produce(l *link, client *kafkaClient, records []*kgo.Record) (int, error) {
	defer l.startResponseTimer().Stop()
	outcomes := make([]error, len(records))
	var pending sync.WaitGroup
	pending.Add(len(records))
	for i, r := range records {
		client.Produce(l.life, r, func(_ *kgo.Record, err error) {
			outcomes[i] = err
			pending.Done()
		})
	}
	if err := client.Flush(l.life); err != nil {
		return 0, l.fail(t.explainKafka(err))
	}
	pending.Wait()

	n := slices.IndexFunc(outcomes, func(err error) bool { return err != nil })
	if n < 0 {
		return len(records), nil
	}
	refusal := &RefusedError{}
	for i, err := range outcomes[n:] {
		switch {
		case err == nil:
			continue
		case errors.Is(err, kerr.MessageTooLarge), errors.Is(err, kerr.RecordListTooLarge):
			refusal.Reason = "the message is too large for the topic"
		case errors.Is(err, kerr.InvalidRecord):
			refusal.Reason = "the broker rejected the record as invalid"
		default:
			return n, l.fail(t.explainKafka(err))
		}
		refusal.Among = i + 1
	}
	return n, refusal
}

// explainKafka converts an error from the Kafka client into an error message that an operator can
// understand.
func (t *kafkaTarget) explainKafka(err error) error {
	switch code, answered := errors.AsType[*kerr.Error](err); {
	case !answered:
		return t.explain(err)
	case code == kerr.SaslAuthenticationFailed:
		return errors.New("the broker rejected the credentials")
	case code == kerr.UnsupportedSaslMechanism, code == kerr.IllegalSaslState:
		return fmt.Errorf("the broker does not support the SASL mechanism %s on this port", t.SASL)
	case code == kerr.UnknownTopicOrPartition:
		return fmt.Errorf("the topic %s does not exist: create it in Kafka", t.topic)
	case code == kerr.TopicAuthorizationFailed, code == kerr.ClusterAuthorizationFailed:
		return fmt.Errorf("the broker does not allow the user to write to the topic %s", t.topic)
	default:
		return fmt.Errorf("the broker responded with %s: %s", code.Message, code.Description)
	}
}
