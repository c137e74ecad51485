// Package device simulates complete LwM2M clients of versions 1.0, 1.1 and 1.2.
//
// A client is a state machine that is given messages and the time, and has one server. A [Fleet] runs many clients over
// sockets, with or without DTLS.
//
//	waiting ──Register──▶ registering ──2.01──▶ registered ──Disable, Stop──▶ leaving
//	   ▲ ▲                    │                    │  │  ▲                       │
//	   │ └── no answer, 5.xx ─┘                    │  └──┘ Update                │ 2.02
//	   └──────── reboot, Update answered 4.04 ─────┘                             ▼
//	   ▲                                                        for a while: waiting, for good: gone
//	   └────────────────────────────────────────────────────────────────────────┘
//
// This package implements the protocol: registration, requests and their responses, notifications, Send, block-wise
// transfer and queue mode. The other parts of a device are subpackages. Package objects holds its data, access carries
// out a server's requests on that data, report decides when it notifies, and fota is its firmware object.
//
// # Imitating real clients
//
// Options.Like makes a device behave like a real LwM2M client. A [Manner] is the data that describes such a client's
// formats, limits and habits. docs/simulated-clients.md names the version and the build of each client, and what is
// left out.
//
// # TCP and TLS
//
// The simulated devices read and write datagrams. For CoAP over TCP or TLS (RFC 8323), a [StreamConn] converts these to
// frames and back, drops retransmissions and empty messages, and answers the server's signals. It does not reconnect. A
// device that opens a new StreamConn and retransmits its request thereby sends the request again.
package device
