// Package objectview loads and formats LwM2M objects for the pages of several areas.
//
// [DeviceObjects] has the objects of one device with their definitions, [LastValue] is a last known value, and
// [AutoObserveStatus] describes the automatic observations. [DeviceType] describes device
// types and their mappings as the API returns them.
package objectview

import "embed"

// Templates holds the templates of this package, which the pages of any area may call.
//
//go:embed *.html
var Templates embed.FS
