// Package fleetview loads and formats what the pages of several areas show about many devices at once.
//
//   - [FindDevices] and [CountDevices] search the fleet, [QueryGroups] finds groups, and [FilterField] is the field
//     in which users type a search filter.
//   - [DeviceRow] is a device as a row of a list, with its state, its recent check-ins and its most severe alarm.
//   - [LoadSummary] reads the API's summary of the fleet. [CountRow] and [ProblemRow] show counts of its devices,
//     operations and alarms, and [AlarmFilter] selects alarms and links to them.
//   - [Chart] draws one measurement series over many devices.
//   - [Rejections] lists and explains the connection attempts that the server has rejected.
package fleetview

import "embed"

// Templates holds the templates of this package, which the pages of any area may call.
//
//go:embed *.html
var Templates embed.FS
