// Package objectview reads the LwM2M objects of a device with their definitions, last known values
// and automatic observations, and formats them.
//
// The code in typeinfo*.go describes device types and their mappings as the API returns them.
package objectview

import "embed"

// Templates holds the templates of this package, which the pages of any area may call.
//
//go:embed *.html
var Templates embed.FS
