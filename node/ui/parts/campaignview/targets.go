package campaignview

import (
	"dormouse/codec/ids"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// DeviceTargets returns the targets of a campaign for the devices with the given IDs.
func DeviceTargets(devices []string) (t rollout.Targets, err error) {
	for _, text := range devices {
		id, err := ids.ParseObject(text)
		if err != nil {
			return t, web.InvalidInput("“%s” is not the ID of a device.", words.ClipForSentence(text))
		}
		t.Devices = append(t.Devices, rollout.ObjectID(id))
	}
	return t, nil
}
