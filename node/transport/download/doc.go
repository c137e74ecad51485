// Package download serves firmware to devices that pull it. It handles GET /f/{token} over CoAP and
// HTTP, each with and without encryption.
//
//	coap    node/transport/route ───────┐
//	coaps   actors/endpoint ──┴▶ Server.CoAP ─▶ queue ─ at a rate ─▶ Options.Send
//	http(s) Server.Listen ─────▶ ServeHTTP ──────────── at a rate ─▶ the connection
//
// Any node can serve any block or range for a valid token, with the same bytes and the same ETag, and
// without storing anything. Clients abort a download at the first error, so a valid request never gets
// an error response. Under load, or while a shard has no leader, the response is delayed or the client
// has to repeat its request.
//
// The package does not handle DTLS. The device's endpoint decrypts and encrypts the DTLS records.
package download
