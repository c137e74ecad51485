// Package devicepast serves the timeline of a device: what happened to it, in one order of time.
//
//	contact record ─ hours, copied every 20 h ─▶ ┐
//	endpoint ─ Registers, handshakes, … ───────▶ ├ diary of the device ─▶ ┐
//	Rejections ─ counts, at a limited rate ────▶ ┘                        ├ Service.Timeline
//	outages of the shard ──────────────────────▶ diary of the shard ────▶ ┤
//	lifecycle events, operations, alarms and the audit log ─────────────▶ ┘
//
// The diaries (package diary) hold only what no other record keeps. Events, operations, alarms and the audit log are read
// through a [Viewer], which applies the user's permissions and limits. Whatever may be missing is reported as a gap.
package devicepast
