// Package objectview loads and formats LwM2M objects for the pages of several areas.
//
// [LoadObjects] reads the objects of one device with their definitions, [NewValueView] formats a last known value, and
// [AutoObserveStatus] describes the automatic observations. [DeviceType] is a device type with its mappings.
package objectview

import "embed"

// Templates holds the templates of this package, which the pages of any area may call.
//
//go:embed *.html
var Templates embed.FS
