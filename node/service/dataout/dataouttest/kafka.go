//go:build servers

package dataouttest

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"dormouse/node/service/dataout/target"
)

// Kafka is a test server based on franz-go's fake Kafka cluster. It has two brokers and the topic
// "dormouse" with four partitions. User is a superuser and can log in with SASL PLAIN or SCRAM.
type Kafka struct {
	Cluster      *kfake.Cluster // nil while the cluster is stopped
	t            testing.TB
	port         int
	certificates *Certificates
	options      []kfake.Opt
}

// StartKafka starts a fake Kafka cluster that runs until the test ends. more holds additional options
// for the cluster.
func StartKafka(t testing.TB, o Options, more ...kfake.Opt) *Kafka {
	k := &Kafka{t: t, port: freePort(t), certificates: certificatesFor(t, o)}
	k.options = append([]kfake.Opt{
		kfake.Ports(k.port, freePort(t)), kfake.DataDir(t.TempDir()), kfake.EnableSASL(), kfake.Superuser("PLAIN", User, Password),
		kfake.Superuser("SCRAM-SHA-256", User, Password), kfake.Superuser("SCRAM-SHA-512", User, Password),
	}, more...)
	if o.TLS {
		k.options = append(k.options, kfake.TLS(k.certificates.serverTLS(t)))
	}
	k.Start()
	t.Cleanup(k.Stop)
	must(t, k.Cluster.CreateTopic("dormouse", 4, nil))
	return k
}

// Config implements Server.
func (k *Kafka) Config() target.Config {
	return k.certificates.addTo(target.Config{
		Type: "kafka", URL: "kafka://" + loopback(k.port), SASL: "scram-sha-256", User: User, Secrets: target.Secrets{Password: Password},
	})
}

// Start implements Server.
func (k *Kafka) Start() {
	Eventually(k.t, func() (err error) { // retry, because after Stop a starting child process may still hold the sockets
		k.Cluster, err = kfake.NewCluster(k.options...)
		return err
	})
}

// Stop implements Server.
func (k *Kafka) Stop() {
	if k.Cluster != nil {
		k.Cluster.Close()
		k.Cluster = nil
	}
}

// Received implements Server. It must not be called while the server is stopped.
func (k *Kafka) Received() []Received { return k.ReceivedAt("dormouse") }

// ReceivedAt returns all records that the given Kafka topic contains.
func (k *Kafka) ReceivedAt(topic string) (all []Received) {
	count := 0
	for _, partition := range k.Cluster.PartitionInfos(topic) {
		count += int(partition.HighWatermark)
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(loopback(k.port)), kgo.ConsumeTopics(topic), kgo.DisableClientMetrics(),
		kgo.DialTLSConfig(k.certificates.clientTLS(k.t)), kgo.SASL(plain.Auth{User: User, Pass: Password}.AsMechanism()))
	must(k.t, err)
	defer client.Close()
	for len(all) < count {
		fetches := client.PollFetches(patient(k.t))
		must(k.t, fetches.Err())
		for _, r := range fetches.Records() {
			header := map[string]string{}
			for _, h := range r.Headers {
				header[h.Key] = string(h.Value)
			}
			all = append(all, Received{string(r.Key), header, r.Value})
		}
	}
	return all
}
