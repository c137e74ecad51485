// Package traffic counts the traffic between one device and the server, including its handshakes (docs/cellular.md). It
// reads no clock and does not access the store.
//
// # Monthly usage
//
// [Usage] holds the counts of the current and of the previous calendar month. They are part of the device's contact
// record, so they need no write of their own.
//
// A few datagrams cause no write of that record: unencrypted duplicates and pings, retransmitted requests, the repeated
// last messages of a handshake, the early blocks of an upload, and downloads in a separate DTLS session. Their counts
// are stored with the device's next ordinary message. Until then, a restart or a change of leader loses them.
//
// # Handshakes
//
// A [HandshakeHistory] counts the DTLS and TLS handshakes in a device's recent wake-ups, and decides whether the device
// makes full handshakes too often. The history changes only at a handshake. Wake-ups without a handshake are not
// recorded when they happen, but are estimated later from the device's check-in pattern.
package traffic
