// Package rejections reads the connection attempts that the server has rejected, and explains them.
package rejections

import "embed"

// Templates holds the templates of this package, which the pages of any area may call.
//
//go:embed *.html
var Templates embed.FS
