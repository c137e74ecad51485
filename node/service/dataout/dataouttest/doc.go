// Package dataouttest starts servers on the loopback interface for testing subscription targets, and
// reads back the messages that they have received. The servers are mosquitto, nats-server, PostgreSQL,
// aiosmtpd, franz-go's fake Kafka cluster, and a webhook that verifies signatures with the Standard
// Webhooks reference library.
//
// The package's files have the build tag "servers", and `make dataout` runs its tests. If a server is
// not installed, its tests are skipped, or fail if CI=true is set.
package dataouttest
