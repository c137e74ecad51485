// Package operationview reads, queues and cancels operations, and describes their status and results
// in words.
package operationview

import "embed"

// Templates holds the templates of this package, which the pages of any area may call.
//
//go:embed *.html
var Templates embed.FS
