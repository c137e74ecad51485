// Package agenda defines the types shared by all of an endpoint's own work. An endpoint is the server's
// state for one device, and its own work consists of the requests that the server sends to the device
// without a user's command. The package performs no I/O. ARCHITECTURE.md lists the kinds of own work.
//
// The code in backoff.go counts how often a device rejects the requests that the server sends on its own
// initiative and would otherwise repeat after each Register. After MaxRefusals rejections, the server
// does not send the request again until Pause has passed since the last rejection. The package reads no
// clock and performs no I/O.
//
// The code in effects*.go defines the result of an event that an endpoint handles: what must be written, sent, replied and
// logged. The endpoint, its connection and its kinds of work only add to an Effects value. The shell carries it out.
package agenda
