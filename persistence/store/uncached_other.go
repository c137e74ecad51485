//go:build !linux

package store

import "github.com/cockroachdb/pebble/v2/vfs"

// bypassPageCache does nothing on this system, so reads may come from the page cache.
func bypassPageCache(vfs.File) {}
