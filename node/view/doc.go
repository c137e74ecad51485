// Package view defines how devices, alarms and hazardous commands are presented, so that the web interface, the
// command line and the exports all show the same.
//
//   - [Column] defines a column of the device list, and the package reads all pages of that list from the API.
//   - [WriteAlarms] writes a list of alarms as a table, for the export of the API and for reports by email.
//   - [DescribeTransport] and [RejectionCauses] say how a device connects, and why the server rejects it.
//   - [HazardWarnings] identifies device commands that can interrupt a device or destroy its data, so that a user
//     can be asked for confirmation before they are sent. It knows only the objects that OMA defines, and it never
//     blocks a command.
package view
