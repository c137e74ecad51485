// Package campaignview loads and describes campaigns and the changes that they roll out, for the pages of several
// areas.
//
//   - [Row], [Headline] and [ProgressBar] describe a campaign in words and as a bar.
//   - [Repository] stands for the firmware or the software repository, whose packages [PackageOptions] offers as
//     the options of a form.
//   - [DesiredState] describes the desired state of a device, and [LoadProfiles] reads the profiles that define it.
//     A device "keeps" a profile or a value if that profile or value is part of the device's desired state.
package campaignview

import "embed"

// Templates holds the templates of this package, which the pages of any area may call.
//
//go:embed *.html
var Templates embed.FS
