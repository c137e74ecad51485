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
//
// # Protocol details
//
// Over CoAP, a device may ask for any Block2 size from 16 to 1024 bytes, and the default is 512. Size2 is sent in block
// 0 and on request. Over HTTP, it may ask for one Range, optionally with If-Match or If-Range, and a request for several
// ranges returns the whole image. The ETag is the first 8 bytes of the image's SHA-256 hash, in hexadecimal over HTTP.
//
// A request beyond the end of the image gets 4.00 or 416, an invalid or expired token 4.04 or 404, and an unsupported
// method 4.05 or 405. A token expires when its update ends, and a download that another node is still serving stops
// within 8 seconds.
//
// Over coaps, a device authenticates with its own key, and can fetch only the image of its own update. It may download
// within its LwM2M session, or open a second session from another port. If the first request in that session is
// GET /f/…, the original session stays valid, and the download causes no write per block.
package download
