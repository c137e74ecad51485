// Package fleetview finds and counts devices and groups, and provides the field in which users type
// a search filter.
//
// The code in devicerow_alarmmarks.go and devicerow.go formats a device as a row of a list, with its state, its recent check-ins and its
// most severe alarm.
//
// The code in summary*.go reads the API's summary of the fleet, and counts its operations and alarms. It defines
// the rows in which pages show these counts, and the filter with which pages select alarms and link to them.
//
// The code in chart*.go loads and draws the chart of one measurement series over many devices.
//
// The code in rejections_doc.go and rejections.go reads the connection attempts that the server has rejected, and explains them.
package fleetview

import "embed"

// Templates holds the templates of this package, which the pages of any area may call.
//
//go:embed *.html
var Templates embed.FS
