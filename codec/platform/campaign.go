package platform

// CampaignAction is the body of a request to start, pause or stop a campaign.
type CampaignAction struct {
	Reason string `json:"reason,omitempty"`
}

// CampaignResume is the body of a request to resume a campaign.
type CampaignResume struct {
	Reason string `json:"reason,omitempty"`
	Rerun  bool   `json:"rerunOperations,omitempty"`
}

// CampaignWaveRequest is the body of a request to open a campaign's next wave. It names the wave, so that a
// repeated or delayed request cannot open an additional wave.
type CampaignWaveRequest struct {
	Wave *int `json:"wave"`
}

// CampaignExclusion selects the devices to exclude from a campaign. Set exactly one field.
type CampaignExclusion struct {
	Filter    string   `json:"filter,omitempty"` // a search filter such as "hw:C"
	DeviceIDs []string `json:"deviceIds,omitempty"`
}
