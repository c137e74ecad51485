// Package alarmmail tells people of alarms by mail, through the SMTP server of the operator.
//
// A Mailer serves one subscription for the whole cluster. It reads the logs of all shards into a
// summary of bounded size, mails that, and only then saves the cursors. So a crash can repeat an
// alarm, but cannot lose one. It sends at most one summary in each period.
//
// Mails are plain text. Words of devices and users appear only in the body, each on one line.
package alarmmail
