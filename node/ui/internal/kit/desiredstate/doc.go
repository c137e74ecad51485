// Package desiredstate reads and describes the values that devices are to keep, and the profiles that
// hold those values.
package desiredstate

import "embed"

// Templates holds the templates of this package, which the pages of any area may call.
//
//go:embed *.html
var Templates embed.FS
