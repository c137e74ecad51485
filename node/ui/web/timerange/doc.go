// Package timerange parses the time range of a chart from a page's address, and builds the chart's
// time axis and the links to other ranges.
package timerange

import "embed"

// Templates holds the templates of this package, which the pages of any area may call.
//
//go:embed *.html
var Templates embed.FS
