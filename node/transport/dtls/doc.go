// Package dtls makes DTLS 1.2 handshakes with pre-shared keys, certificates and raw
// public keys. It is fed the datagrams of handshakes, keeps nothing of a peer that has not
// shown that it receives at its address (but for a bounded number of hellos in fragments),
// and hands over the secrets of a finished handshake.
// The last flight leaves when these are stored: a client that saw it has a
// session that outlives this process. Records of established sessions, and what
// sessions there are, it does not know.
//
//	client                  dtlsfront                         caller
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
// What has a star belongs to ECDHE_ECDSA alone, and is never optional there.
//
// A client may instead resume an earlier session by its ID. The server's Finished then comes
// first, and the client has its session before that is stored: see abbreviated.go.
//
// Whatever the client repeats is answered by what was sent before. By itself the front
// repeats only a flight of several datagrams, and that of a resumed session. See docs/decisions/dtls-cookie.md.
//
// An identity that nobody knows goes on with a key that nobody has, so that it
// fails as a wrong key does: by the same alert, at the same message.
//
// The code in rate*.go chooses how many DTLS handshakes a node starts per second, based on the free
// CPU. A Meter measures the CPU, Next computes the rate, and a Governor connects the two. The rate is
// enforced by node/transport/dtls, not by this package. docs/storms.md explains the design.
package dtls
