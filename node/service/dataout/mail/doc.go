// Package mail notifies people of alarms by email, through the SMTP server that the operator has
// configured.
//
// One Mailer serves a subscription for the whole cluster. It reads the change logs of all shards into a
// summary of limited size, sends the summary, and only then saves its cursors. A crash can therefore
// cause an alarm to be reported twice, but cannot lose it. A Mailer sends at most one summary per
// period.
//
// Emails are plain text. Text from devices and users appears only in the body, with each value confined
// to a single line.
//
// Other packages send their own emails, which may have an attachment, with [Server.Send].
//
// The code in report*.go sends a tenant's consumption or alarms by email, once a day or once a month.
//
// The definition of a report and the progress of its delivery are records of the system group, so every node can
// show them. The leader of the report's home shard does the work: it commits a claim, exports the period, sends the
// email and commits the outcome. While a claim is valid, no other node sends the report. An email is therefore
// repeated only if its acceptance by the SMTP server could not be committed, and the repetition has the same
// Message-ID.
//
// The package does not compute the content of a report. An [Exporter] for each type of report does that.
package mail
