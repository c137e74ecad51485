// Package view defines how devices, alarms and hazardous commands are presented, so that the web interface, the
// command line and the exports all show the same.
//
//   - [Column] defines a column of the device list, and the package reads all pages of that list from the API.
//   - [WriteAlarms] writes a list of alarms as a table, for the export of the API and for reports by email.
//   - Functions such as [DescribeTransport] and [DescribeLimits] hold the sentences that both the pages and the command
//     line show. They write plain digits and ordinary spaces, which suit a terminal, and leave the format of times to
//     the caller.
//   - [HazardWarnings] identifies device commands that can interrupt a device or destroy its data, so that a user
//     can be asked for confirmation before they are sent. It knows only the objects that OMA defines, and it never
//     blocks a command.
package view
