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
package mail
