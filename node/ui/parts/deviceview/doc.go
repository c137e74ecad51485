// Package deviceview loads and formats what the pages of several areas show about a single device.
//
// Every tab of a device begins with a [Header], which has the device's name, its status and the row of tabs. An
// area adds a tab through web.Area.DeviceTabs, and wraps the function of the tab's page in [WithHeader]. These are
// the other main parts:
//
//   - [LoadMessages] reads the recorded messages of a device, and formats them as the rows of a list.
//   - [SeriesSources] tells which resources of a device are stored as measurements, and [Record] creates the
//     mappings that record further ones.
//   - [Selection] tells which devices a form applies to: those that were ticked in the device list, or all that
//     match a search filter.
package deviceview

import "embed"

// Templates holds the templates of this package, which the pages of any area may call.
//
//go:embed *.html
var Templates embed.FS
