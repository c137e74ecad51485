// Package desiredstate reads and describes the desired state of devices, and the profiles that define it. A
// device "keeps" a profile or a value if that profile or value is part of the device's desired state.
package desiredstate

import "embed"

// Templates holds the templates of this package, which the pages of any area may call.
//
//go:embed *.html
var Templates embed.FS
