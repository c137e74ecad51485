// Package campaign defines the messages that a campaign exchanges with the endpoint of each
// participating device. An endpoint is the server's state for one device.
//
//	campaign ── Terms, with the operation ──▶ endpoint
//	campaign ◀─ PermitRequest ─────────────── endpoint, while the device listens
//	campaign ── Permit ─────────────────────▶ endpoint
//	campaign ◀─ Progress, as a record ─────── endpoint, in the batch of each change
//
// The endpoint tracks what happens to its device, and the campaign maintains the totals over all
// devices. Neither writes the other's records. docs/formats/campaigns.md describes those records.
package campaign
