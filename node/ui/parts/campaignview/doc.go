// Package campaignview describes campaigns in words and progress bars, for their own pages and for
// other pages that mention a campaign.
//
// The code in packagerepo_options.go and packagerepo_repository.go reads the packages of the firmware and software repositories, and offers them as
// options of a form.
//
// The code in desiredstate*.go reads and describes the desired state of devices, and the profiles that define it. A
// device "keeps" a profile or a value if that profile or value is part of the device's desired state.
package campaignview

import "embed"

// Templates holds the templates of this package, which the pages of any area may call.
//
//go:embed *.html
var Templates embed.FS
