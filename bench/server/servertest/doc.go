// Package servertest provides a minimal LwM2M server for testing the load generators and measuring tools. It responds
// to Register, Update and Send, lists the registered devices, and observes the devices that an operation names,
// optionally over DTLS. What it was asked is counted.
//
// Main makes a test program a server process, called with the flags of a real
// one.
package servertest
