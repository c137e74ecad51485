// Package deviceview loads the header with which every tab of a device begins: the device's name, its
// status and the row of tabs. An area adds a tab through web.Area.DeviceTabs, and wraps the function
// of the tab's page in WithHeader.
//
// The code in selection.go reads which devices a form applies to: those that were ticked in the device
// list, or all that match a search filter.
//
// The code in messagelog.go reads the recorded messages of a device, and formats them as rows of a list.
//
// The code in recording*.go finds out which resources of a device are stored as measurements, and creates the
// mappings that record further ones.
package deviceview

import "embed"

// Templates holds the templates of this package, which the pages of any area may call.
//
//go:embed *.html
var Templates embed.FS
