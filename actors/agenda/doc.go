// Package agenda defines the types that an endpoint shares with its parts: the work that the parts contribute, and the
// effects that they produce. An endpoint is the server's state for one device. The package reads no clock and performs
// no I/O.
//
// # Work
//
// An endpoint's own work consists of the requests that the server sends to the device without a user's command. Each
// kind of own work implements [Work]. ARCHITECTURE.md lists the kinds.
//
// Some of these requests would be repeated after each Register, even if the device always rejects them. [BackoffCounts]
// counts the rejections. After [MaxRefusals] rejections, the server does not send the request again until
// [BackoffPause] has passed since the last one.
//
// # Effects
//
// [Effects] is the result of an event that an endpoint handles: what must be written, sent, replied and logged. The
// endpoint, its connection and its kinds of work only add to an Effects value. The shell carries it out.
package agenda
