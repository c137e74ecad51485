// Package fleetsummary reads the API's summary of the fleet, and defines the rows in which pages show
// counts and groups of problems.
package fleetsummary

import "embed"

// Templates holds the templates of this package, which the pages of any area may call.
//
//go:embed *.html
var Templates embed.FS
