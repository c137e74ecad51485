// Package api makes the calls to a server's HTTP API that benchmarks and simulations need. It prepares a run, for
// example by storing the credentials of devices before they connect ([PostCredentials]), and reads back what the server
// has recorded.
package api
