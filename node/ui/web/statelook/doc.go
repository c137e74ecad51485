// Package statelook defines the icon, colour and word with which pages show the state of a device, the
// status of an operation and the severity of an alarm. It also draws the progress bar, whose segments show
// how many devices have reached each outcome.
package statelook

import "embed"

// Templates holds the templates of this package, which the pages of any area may call.
//
//go:embed *.html
var Templates embed.FS
