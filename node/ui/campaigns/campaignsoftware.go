package campaigns

import (
	"net/url"

	"dormouse/codec/platform"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/ui/parts/campaignview"
)

// The Software tab of a campaign's form installs one component or package. The plan has no field for
// that, so the fields of the tab become an operationPrototype with c8y_SoftwareUpdate.

// plannedSoftware returns the software item that a plan installs, if the form's Software tab can show
// the item without losing information. Otherwise it returns nil.
func plannedSoftware(p *rollout.Plan) *platform.SoftwareItem {
	list := p.SoftwareUpdate()
	fragments, _ := platform.ParseFragments(p.Prototype) // it was checked when the plan was stored
	if list == nil || len(list.Items) != 1 || fragments.Get(platform.SoftwareUpdateFragment) == nil {
		return nil
	}
	i := &list.Items[0]
	if i.Deletes() || i.Force ||
		i.Type != "" && i.Type != platform.SoftwareOfComponent && i.Type != platform.SoftwareOfPackage {
		return nil
	}
	return i
}

// setSoftwareTexts fills the fields of the Software tab from a plan.
func setSoftwareTexts(texts url.Values, p *rollout.Plan) {
	if i := plannedSoftware(p); i != nil {
		texts.Set("software.version",
			campaignview.PackageChoice(i.Name, &platform.FirmwareVersion{Version: i.Version, URL: i.URL}))
		texts.Set("software.type", i.Type)
	}
}

// softwarePrototype returns the operation that the fields of the Software tab describe.
func softwarePrototype(typed url.Values) platform.NewOperationJSON {
	chosen, _ := url.ParseQuery(typed.Get("software.version")) // the API rejects a malformed value
	items := []platform.SoftwareItem{{
		Name: chosen.Get("name"), Version: chosen.Get("version"), URL: chosen.Get("url"),
		Type: typed.Get("software.type"), Action: platform.InstallSoftware,
	}}
	return platform.NewOperationJSON{Members: platform.Members{platform.SoftwareUpdateFragment: platform.Encode(items)}}
}
