// Package roster is a compact table of the devices that lie here: what people look for, in
// memory while somebody looks.
//
//	Keep, or the first question ── registrations of the shard ──▶ Table     some 90 bytes a device
//	a commit ── which registrations it wrote ──▶ those rows are read again before the next answer
//	a second to a minute later ── contact records ──▶ states and next check-ins
//	a list sorted by a resource ── its last values ──▶ ValueColumn, kept current by commits
//	no question for some minutes ──▶ the table lies in a file, and the next question loads it
//
// It promises that a table shows at least what was committed before the call, names that
// changed a moment ago and groups too; that states are no older than AsOf says; and that an Update of a
// device writes and reads nothing for it. It knows no query, no node and no HTTP.
package roster
