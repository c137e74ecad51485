// Package mail sends alarm notifications and scheduled reports by email, through the SMTP server that the operator
// has configured.
//
// [Server.Send] submits one email, which may have an attachment. Emails are plain text. Text from devices and users
// appears only in the body, with each value confined to a single line.
//
// # Alarm notifications
//
// One [Mailer] serves a subscription for the whole cluster. It reads the change logs of all shards into a summary
// of limited size, sends the summary, and only then saves its cursors. A crash can therefore cause an alarm to be
// reported twice, but cannot lose it. A Mailer sends at most one summary per period.
//
// # Scheduled reports
//
// [Reports] sends a tenant's consumption or alarms once a day or once a month. A [ReportExporter] for each type of
// report provides the content.
//
// The definition of a report and the progress of its delivery are records of the system group, so every node can
// show them. The leader of the report's home shard does the work: it commits a claim, exports the period, sends the
// email and commits the outcome. While a claim is valid, no other node sends the report. An email is therefore
// repeated only if its acceptance by the SMTP server could not be committed, and the repetition has the same
// Message-ID.
package mail
