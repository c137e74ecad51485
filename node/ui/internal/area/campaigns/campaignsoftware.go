package ui

import (
	"net/url"

	"dormouse/codec/platform"
	"dormouse/internal/domain/participant"
	"dormouse/node/internal/campaigns/campaign"
)

// The Software tab of a campaign's form installs one component or package. The plan has no member for
// that: the fields of the tab become an operationPrototype with c8y_SoftwareUpdate.

// softwareKind names the tab. The campaign that it creates is of the kind participant.Firmware.
const softwareKind participant.Kind = "software"

func init() {
	campaignFields["software.version"] = fieldSpec{Label: "Component or package"}
	campaignFields["software.type"] = fieldSpec{
		Label: "Install it as", Hint: "A device that cannot install it in this way is skipped.",
		Options: []inputOption{
			{Label: "A component if the device has one of that name, otherwise a package"},
			{Value: platform.SoftwareOfComponent, Label: "A component only"},
			{Value: platform.SoftwareOfPackage, Label: "A package only"},
		},
	}
}

// plannedSoftware returns the item of a plan that the Software tab can show without losing anything, or nil.
func plannedSoftware(p *campaign.Plan) *platform.SoftwareItem {
	list := p.SoftwareUpdate()
	fragments, _ := platform.ParseFragments(p.Prototype) // it was checked when the plan was stored
	if list == nil || len(list.Items) != 1 || fragments.Get(platform.SoftwareUpdateFragment) == nil {
		return nil
	}
	i := &list.Items[0]
	if i.Deletes() || i.Force || i.Type != "" && i.Type != platform.SoftwareOfComponent && i.Type != platform.SoftwareOfPackage {
		return nil
	}
	return i
}

// setSoftwareTexts fills the fields of the tab from a plan.
func setSoftwareTexts(texts url.Values, p *campaign.Plan) {
	if i := plannedSoftware(p); i != nil {
		texts.Set("software.version", packageChoice(i.Name, &platform.FirmwareVersion{Version: i.Version, URL: i.URL}))
		texts.Set("software.type", i.Type)
	}
}

// softwarePrototype returns the operation that the fields of the tab describe.
func softwarePrototype(typed url.Values) map[string]any {
	chosen, _ := url.ParseQuery(typed.Get("software.version")) // the API rejects a malformed value
	return map[string]any{platform.SoftwareUpdateFragment: []platform.SoftwareItem{{
		Name: chosen.Get("name"), Version: chosen.Get("version"), URL: chosen.Get("url"), Type: typed.Get("software.type"), Action: platform.InstallSoftware,
	}}}
}
