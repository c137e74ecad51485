// Package paging reads one page of a list from the API, and builds the links to the first and the next
// page.
package paging

import "embed"

// Templates holds the templates of this package, which the pages of any area may call.
//
//go:embed *.html
var Templates embed.FS
