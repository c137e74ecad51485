// Package campaignview describes campaigns in words and progress bars, for their own pages and for
// other pages that mention a campaign.
package campaignview

import "embed"

// Templates holds the templates of this package, which the pages of any area may call.
//
//go:embed *.html
var Templates embed.FS
