// Package device is a simulated LwM2M client of version 1.0, 1.1 or 1.2 over
// CoAP: what a faithful device says and answers, as a state machine that is given
// messages and the time, and a Fleet that runs many of them over sockets, in the
// clear or with DTLS between the two.
//
//	waiting ──Register──▶ registering ──2.01──▶ registered ──Disable, Stop──▶ leaving
//	   ▲ ▲                    │                    │  │  ▲                       │
//	   │ └── no answer, 5.xx ─┘                    │  └──┘ Update                │ 2.02
//	   └──────── reboot, Update answered 4.04 ─────┘                             ▼
//	   ▲                                                        for a while: waiting, for good: gone
//	   └────────────────────────────────────────────────────────────────────────┘
//
// Its parts are packages: objects is what the device has, access what a server
// may do with it, report when it tells of its values, fota its firmware object.
// Here is what lies between them and the wire: registration, requests and their answers, notifications,
// Send, block-wise transfer, queue mode.
//
// Options.Like gives a device the manners of a real client. A device has one server.
//
// The code in manner_clients.go and manner.go says in which ways real LwM2M clients differ from the simulated device:
// their formats, bounds and habits. It is data only; package device acts on it.
//
// docs/simulated-clients.md names the version and the build of each client, and what is left out.
//
// The code in coapstream_conn.go and coapstream_translator.go connects a simulated device to a server by CoAP over TCP or TLS (RFC 8323).
//
// The simulated devices read and write datagrams. A Conn converts these to frames and back, drops retransmissions and
// empty messages, and answers the server's signals. It does not reconnect. A device that opens a new Conn and retransmits
// its request thereby sends the request again.
package device
