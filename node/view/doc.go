// Package view defines the columns of the device list, and reads all pages of that list from the
// API. The web page, its CSV export and the command line all use this package, so they show the same
// data.
//
// The code in alarmlist.go writes lists of alarms as tables, for the export of the API and for reports by mail.
//
// The code in hazard.go identifies device commands that can interrupt a device or destroy its data, so that
// the web interface and the command line can ask for confirmation before sending them. It knows only
// the objects that OMA defines, and it never blocks a command.
package view
