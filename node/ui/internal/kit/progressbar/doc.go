// Package progressbar draws a bar whose segments show how many devices have reached each outcome.
package progressbar

import "embed"

// Templates holds the templates of this package, which the pages of any area may call.
//
//go:embed *.html
var Templates embed.FS
