// Package forms provides the building blocks of forms: short forms that send one API request, the
// fields of long forms, confirmation pages, and warnings about hazardous device commands.
// A form can also show its request as a curl command.
package forms

import "embed"

// Templates holds the templates of this package, which the pages of any area may call.
//
//go:embed *.html
var Templates embed.FS
