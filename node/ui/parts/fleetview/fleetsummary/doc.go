// Package fleetsummary reads the API's summary of the fleet, and counts its operations and alarms. It defines
// the rows in which pages show these counts, and the filter with which pages select alarms and link to them.
package fleetsummary

import "embed"

// Templates holds the templates of this package, which the pages of any area may call.
//
//go:embed *.html
var Templates embed.FS
