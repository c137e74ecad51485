// Package deviceview loads the header with which every tab of a device begins: the device's name, its
// status and the row of tabs. An area adds a tab through web.Area.DeviceTabs, and wraps the function
// of the tab's page in WithHeader.
package deviceview

import "embed"

// Templates holds the templates of this package, which the pages of any area may call.
//
//go:embed *.html
var Templates embed.FS
