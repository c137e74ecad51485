// Package clusterview reads the state of the cluster and of its overload queues, and describes both in
// words.
package clusterview

import "embed"

// Templates holds the templates of this package, which the pages of any area may call.
//
//go:embed *.html
var Templates embed.FS
