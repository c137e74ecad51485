// Package dtls performs the server's side of DTLS 1.2 handshakes, with pre-shared keys, certificates and raw public
// keys.
//
// A [Front] is given the datagrams of handshakes, and hands over the secrets of each finished handshake. It knows
// neither which sessions exist nor their records. It keeps no state for a peer until the peer has shown that it
// receives datagrams at its address, except for a limited number of fragmented ClientHellos.
//
// # A full handshake
//
//	client                  Front                             caller
//	ClientHello       ──▶   cookie by HMAC, nothing kept
//	                  ◀──   HelloVerifyRequest
//	ClientHello       ──▶   cookie good; waits in a storm
//	                  ◀──   ServerHello
//	                  ◀──   Certificate*                 ◀──  Certificate
//	                  ◀──   ServerKeyExchange*, CertificateRequest*
//	                  ◀──   ServerHelloDone
//	Certificate*      ──▶
//	ClientKeyExchange ──▶                                ◀──  Keys
//	CertificateVerify*──▶   checked against the certificate
//	[CCS] Finished    ──▶   checked against the keys     ◀──  Authenticate*
//	                        Commit                       ──▶  stored
//	                  ◀──   [CCS] Finished               ◀──  done(nil)
//	Finished again    ──▶   answered again, for Timeout
//
// The starred steps belong only to ECDHE_ECDSA, where they are mandatory. The last flight is sent only after the
// secrets have been stored, so a client that has received it has a session that outlives this process.
//
// A handshake with an unknown identity continues with a key that nobody has. It therefore fails like one with a wrong
// key: with the same alert, at the same message.
//
// # Resumption and retransmission
//
// A client may instead resume an earlier session by its ID. The server's Finished then comes first, and the client has
// its session before that is stored: see abbreviated.go.
//
// When the client repeats a message, the Front repeats its earlier response. On its own initiative, it repeats only a
// flight of several datagrams, and the flight of a resumed session. See docs/decisions/dtls-cookie.md.
//
// # The handshake rate
//
// The number of handshakes that a Front starts per second depends on the free CPU. A [CPUMeter] measures the CPU,
// [NextRate] computes the rate, and a [Governor] connects the two to the Front.
//
// While ClientHellos are waiting, the rate rises to at most four times the base rate if the CPU usage is below 50%, and
// falls back above 65%. Above 80%, it falls as low as a quarter of the base rate, provided that no ClientHello then
// waits for more than 2 seconds. Twice the rate is allowed while fewer than 256 ClientHellos are waiting.
package dtls
