// Package auditlog turns the entries of the audit log into sentences, such as "ann deleted the device
// meter-7". An area of the web interface can supply a [Wording] to describe its own entries better.
package auditlog

import "embed"

// Templates holds the templates of this package, which the pages of any area may call.
//
//go:embed *.html
var Templates embed.FS
