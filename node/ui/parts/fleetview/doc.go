// Package fleetview finds and counts devices and groups, and provides the field in which users type
// a search filter.
package fleetview

import "embed"

// Templates holds the templates of this package, which the pages of any area may call.
//
//go:embed *.html
var Templates embed.FS
