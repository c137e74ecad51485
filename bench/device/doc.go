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
// formats, limits and habits. docs/load-tests.md names the version and the build of each client.
//
// Payloads always come from dormouse's own encoders, and an invalid request that a Manner does not cover gets the error
// code of the specification. The imitations of Anjay and Wakaama are limited to 64 observations, unlike the real
// clients. The following behaviour of the real clients is not imitated:
//
//   - Zephyr limits the size of a message, and treats every POST to a resource as an Execute. An Observe that fails
//     because of the limit of 30 records still occupies an observation slot, and the client may then stop responding.
//   - Anjay Lite responds with 5.03 while one of its own requests is in progress. It rejects TLV from a bootstrap
//     server, and responds with 5.00 to a Discover of a missing instance.
//   - Anjay supports Bootstrap-Pack, and responds with 5.03 to a repeated block. The simulator imitates that response
//     only for firmware packages.
//   - Leshan ignores attributes that are written while an observation is active. It sends one notification for each
//     resource that changes, often with identical Observe numbers.
//   - Wakaama does not inherit attributes, and does not use the default periods of object 1. It accepts the binding UQ
//     from any server, and handles every block-wise write in the same way as a firmware push. Its example client cannot
//     install firmware, so the simulated object 5 follows the specification once it has received the whole package.
//
// # TCP and TLS
//
// The simulated devices read and write datagrams. For CoAP over TCP or TLS (RFC 8323), a [StreamConn] converts these to
// frames and back, drops retransmissions and empty messages, and answers the server's signals. It does not reconnect. A
// device that opens a new StreamConn and retransmits its request thereby sends the request again.
package device
