// Package docs holds the pages of the manual, so that a node can serve them.
package docs

import "embed"

// Files are the Markdown files of this folder and its subfolders.
//
//go:embed *.md */*.md
var Files embed.FS
