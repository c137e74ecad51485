// Package dataouttest starts the servers that targets deliver to, on loopback, and reads back what
// they have received: mosquitto, nats-server, PostgreSQL, aiosmtpd, franz-go's fake of Kafka, and a webhook
// that checks signatures with the reference library of Standard Webhooks.
//
// Its files have the build tag "servers", and its tests run by `make dataout`. A test whose server
// is not installed is skipped, but fails with CI=true.
package dataouttest
