// Package reports sends a tenant's consumption or alarms by email, once a day or once a month.
//
// The definition of a report and the progress of its delivery are records of the system group, so every node can
// show them. The leader of the report's home shard does the work: it commits a claim, exports the period, sends the
// email and commits the outcome. While a claim is valid, no other node sends the report. An email is therefore
// repeated only if its acceptance by the SMTP server could not be committed, and the repetition has the same
// Message-ID.
//
// The package does not compute the content of a report. An [Exporter] for each type of report does that.
package reports
