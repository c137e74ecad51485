// Package participant is what a device's endpoint and a campaign tell each other.
//
//	campaign ── Terms, with the operation ──▶ endpoint
//	campaign ◀─ PermitRequest ─────────────── endpoint, while the device listens
//	campaign ── Permit ─────────────────────▶ endpoint
//	campaign ◀─ Progress, as a record ─────── endpoint, in the batch of each change
//
// The endpoint knows what happens to its device, and the campaign keeps the books. Neither writes
// the other's records. docs/formats/campaigns.md has them.
package participant
