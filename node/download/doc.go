// Package download serves firmware to devices that pull it: GET /f/{token} over CoAP and
// HTTP, each with and without security.
//
//	coap    node/route ───────┐
//	coaps   actors/endpoint ──┴▶ Server.CoAP ─▶ queue ─ at a rate ─▶ Options.Send
//	http(s) Server.Listen ─────▶ ServeHTTP ──────────── at a rate ─▶ the connection
//
// It promises that any node answers any block or range of a valid token, with the same bytes
// and the same ETag, and stores nothing for it. Clients end a download at the first error, so
// a valid request never gets one: under load, or while a shard has no leader, the answer
// comes late, or the client must repeat its request.
//
// It does not know DTLS: the endpoint of the device opens and seals those records.
package download
