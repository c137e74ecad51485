// Package coap parses and encodes CoAP messages (RFC 7252), with their fields and numbered options. It promises that a
// parsed message aliases the datagram and allocates nothing beyond its options. What to do with a message (when to
// repeat it, whom to answer) is codec/exchange.
//
//	 0                   1                   2                   3
//	 0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1
//	+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
//	|Ver| T |  TKL  |      Code     |          Message ID           |
//	+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
//	|   Token (TKL bytes) ...  Options ...  11111111  Payload ...   |
//	+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
//
// go-coap writes messages, and splits their options. This package decides which
// options are recognised (see docs/decisions).
package coap
