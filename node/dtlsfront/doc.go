// Package dtlsfront makes DTLS 1.2 handshakes with pre-shared keys. It is fed
// the datagrams of handshakes, keeps nothing of a peer that has not shown that
// it receives at its address (but for a bounded number of hellos in fragments),
// and hands over the secrets of a finished handshake.
// The last flight leaves when these are stored: a client that saw it has a
// session that outlives this process. Records of established sessions, and what
// sessions there are, it does not know.
//
//	client                  dtlsfront                         caller
//	ClientHello       ──▶   cookie by HMAC, nothing kept
//	                  ◀──   HelloVerifyRequest
//	ClientHello       ──▶   cookie good; waits in a storm
//	                  ◀──   ServerHello, ServerHelloDone
//	ClientKeyExchange ──▶
//	[CCS] Finished    ──▶   checked against the key      ◀──  PSK
//	                        Commit                       ──▶  stored
//	                  ◀──   [CCS] Finished               ◀──  done(nil)
//	Finished again    ──▶   the same bytes, for Timeout
//
// It never repeats a flight by itself: whatever the client repeats is answered by
// what was sent before. See docs/decisions/dtls-cookie.md.
//
// An identity that nobody knows goes on with a key that nobody has, so that it
// fails as a wrong key does: by the same alert, at the same message.
package dtlsfront
