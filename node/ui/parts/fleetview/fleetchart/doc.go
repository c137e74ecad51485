// Package fleetchart loads and draws the chart of one measurement series over many devices.
package fleetchart

import "embed"

// Templates holds the templates of this package, which the pages of any area may call.
//
//go:embed *.html
var Templates embed.FS
