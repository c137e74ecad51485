package admin

import (
	"strings"

	"dormouse/actors/campaign"
	"dormouse/codec/platform"
	"dormouse/node/service/campaigns/rollout"
)

var (
	campaignRequestSchema = withoutRequired(describePlan(schemaOf[rollout.Plan]("CampaignRequest", notes{
		"": "A new plan requires targets, and one of firmware, profile and operationPrototype. In " +
			"a PUT request, omitted fields keep their values, including fields within stop, " +
			"limits, canary, targets and window. Set window or end to null to remove it.",
		"includeUnknown": includeUnknownNote,
		"requires":       "A search filter that devices must match. A device that does not match is skipped.",
		"targets":        "The devices of the campaign. Specify one of filter, groupId, deviceIds and failedParentId.",
		"canary.devices": "The number of devices that receive the change first. The default is 1 % of the " +
			"devices, but at least 3 and at most 50. 0 disables the canary.",
		"waves": "The waves that follow the canary. Each wave has either a search filter or a cumulative share of the devices.",
		"soak":  "The minimum time between the opening of one wave and the opening of the next.",
		"watch": "The monitoring period. A device that succeeded is monitored until its first check-in after this period.",
		"watchAlarms": `The types of MAJOR and CRITICAL alarms that make a device fail during the monitoring period, such as "c8y_Boot*", ` +
			`"-c8y_TemperatureAlarm" or "none". By default, all types count.`,
		"stop": "The stop rule. The campaign pauses when the number of failed and silent devices in a wave reaches a threshold: " +
			"the field least, plus the percentage of the evaluated devices that the field percent specifies.",
		"stop.early": "Also count failures across waves, and pause when the change fails on one model or hardware " +
			"revision. Enabled by default.",
		"limits.unheard":        "The maximum number of devices that were told to install and have not sent a message since.",
		"limits.perCell":        "The maximum number of concurrent transfers in one radio cell. 0 means no limit.",
		"limits.bytesPerSecond": "The maximum transfer rate in bytes per second. 0 means no limit.",
		"window.zone":           "The time zone of the window for devices that do not report a time zone.",
		"profile.keep": `With true, settings that later differ from the profile (drift) are repaired. With "report", drift is only shown. ` +
			`With false, the values are written once.`,
		"targets.failedParentId": "The ID of a campaign or bulk operation. The devices that failed in it become the targets.",
	})))
	campaignSchema = describePlan(schemaOf[rollout.Campaign]("Campaign", notes{
		"id":                 "The ID of the campaign, which is also the ID of its bulk operation.",
		"text":               "A description of the campaign's current state and of what the campaign is waiting for.",
		"progress":           "The progress of each wave. The canary is wave 0.",
		"nextWave":           "The wave that POST …/next would open.",
		"opensWave":          "Present if nextWave has no devices to change. Opening nextWave then also opens the later wave with this number.",
		"waitsForPerson":     "True if the next wave opens only when an operator approves it with POST …/next.",
		"selecting":          "True while the campaign is still selecting its devices, so the counts may still grow.",
		"blockingInstalls":   "The number of devices with an unconfirmed installation. Present only while that number is at its limit.",
		"warnings":           warningsNote,
		"held":               "The reason why some devices of a running campaign cannot start yet.",
		"progress.soakUntil": "The end of the wave's soak time. Present only while the next wave is waiting for that time.",
		"forecast":           "The estimated schedule of the campaign. Omitted in lists.",
	})).enum("state", strings.Join(campaignStateNames, " ")).enum("kind", "firmware command profile").
		enum("progress.state", "CLOSED OPEN PASSED").enum("pause.kind", "person stopRule network unheard restore group").
		enum("outcome", "completed stopped outOfTime failed").
		member("counts", campaignCountsSchema).member("progress.counts", campaignCountsSchema).member("forecast", forecastSchema)
	campaignCountsSchema = schemaOf[rollout.Counts]("CampaignCounts", notes{
		"": "Each device is included in exactly one of the counts from planned to removed. " +
			"The counts already and watched are subsets of succeeded.",
	})
	forecastSchema = schemaOf[rollout.Forecast]("CampaignForecast", notes{
		"":     "The forecast assumes that no device fails, and that an operator opens each manual gate immediately.",
		"most": "The estimated time at which 95 % of the devices will have the change. Omitted if that is not before the campaign's end.",
	})
	campaignPreviewSchema = schemaOf[rollout.Preview]("CampaignPreview", notes{
		"total":     "The total number of selected devices: the sum of the fields fit, already and unfit.",
		"absent":    "The number of eligible devices (counted in fit) that are late, lost or suspended, or have never connected.",
		"waves":     "The number of devices in each wave, starting with the canary.",
		"estimated": "True if the counts are estimated from a sample of the devices. The field total is always exact.",
		"fingerprint": "A value that changes whenever the content sent to devices would change: " +
			"the bytes of the package, or the values of the profile.",
		"settings": "The values of the profile. The value of a multiple-instance resource is an object keyed by instance ID.",
	}).member("plan", campaignRequestSchema).member("forecast", forecastSchema)
	campaignDeviceSchema = schemaOf[rollout.Device]("CampaignDevice", notes{
		"name":     "The name of the device. Omitted if the device was deleted or moved.",
		"setAside": "True if the device no longer counts towards the stop rule.",
		"hw":       "The device's hardware model. This field and hwrev, fw, type and cell show the values from when the device was selected.",
	}).enum("state", strings.Join(campaign.StateNames[:], " "))

	campaignActionSchema = schemaOf[platform.CampaignAction]("CampaignAction", notes{"": "The request body is optional.", "reason": "The reason for the action, which is recorded in the audit log. A paused campaign also shows the reason."})
	campaignResumeSchema = schemaOf[platform.CampaignResume]("CampaignResumeRequest", notes{"": "The request body is optional.", "reason": "The reason for the action, which is recorded in the audit log.",
		"rerunOperations": "Resume even if devices may run the operation a second time, because the server was restored from a backup. Without this field, such a request is rejected with 409."})
	nextWaveSchema  = schemaOf[platform.CampaignWaveRequest]("CampaignWaveRequest", nil)
	exclusionSchema = schemaOf[platform.CampaignExclusion]("CampaignExclusion", notes{
		"": "Specify either filter or deviceIds.", "filter": "A search filter that selects the devices to exclude."})
)

// describePlan adds to s the enum values of a campaign plan, and the schemas of the plan's fields that
// have a custom JSON encoding and therefore cannot be derived by reflection.
func describePlan(s *schema) *schema {
	duration := schemaFromJSON("CampaignDuration", `{"type": "string", "description": "A duration, such as 90s, 1h30m or 7d."}`)
	for path := range strings.FieldsSeq("soak watch silentAfter failAfter retryAfter targets.every") {
		s.member(path, duration)
	}
	id := schemaFromJSON("", `{"type": "string"}`)
	return s.member("targets.groupId", id).member("targets.deviceIds", id).
		member("profile.keep", schemaFromJSON("", `{"type": ["boolean", "string"]}`)).
		member("operationPrototype", schemaFromJSON("", `{"type": "object"}`)).
		enum("canary.gate", "manual auto").enum("waves.gate", "manual auto").enum("window.covers", "install all")
}

// withoutRequired makes every field of the schema s optional, including nested fields, and returns s.
func withoutRequired(s *schema) *schema {
	var relax func(tree)
	relax = func(t tree) {
		t = itemsOf(t)
		delete(t, "required")
		members, _ := t["properties"].(tree)
		for _, member := range members {
			relax(member.(tree))
		}
	}
	relax(s.tree)
	return s
}
