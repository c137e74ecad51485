// Package traffic counts what a device exchanges with the server in the current and in the previous calendar month
// (docs/traffic.md). The counts are part of the device's contact record, so they need no write of their own.
//
// The code in handshakes_history.go and handshakes_record.go counts the DTLS and TLS handshakes in a device's recent wake-ups, and decides whether the device
// makes full handshakes too often. The history changes only at a handshake. Wake-ups without a handshake are not
// recorded when they happen, but are estimated later from the device's check-in pattern.
//
// The package is pure: it reads no clock and does not access the store.
package traffic
