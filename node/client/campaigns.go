package client

import (
	"context"
	"iter"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"dormouse/codec/platform"
)

const campaignsPath = "/service/lwm2m-agent/campaigns"

// campaignPath returns the API path of the campaign with the given ID. The argument below is an optional
// sub-path to append.
func campaignPath(id int64, below string) string {
	return campaignsPath + "/" + strconv.FormatInt(id, 10) + below
}

// PreviewCampaign returns how many devices a campaign plan would apply to, and when the campaign would
// end. It changes nothing. The plan has the same form as for [Client.CreateCampaign].
func (c *Client) PreviewCampaign(ctx context.Context, plan any) (*CampaignPreview, error) {
	return call[CampaignPreview](ctx, c, http.MethodPost, campaignsPath+"/preview", "", plan)
}

// CreateCampaign creates a draft campaign. The plan is sent as JSON: pass a map or a json.RawMessage
// with the fields described in docs/campaigns.md. The node uses defaults for absent fields.
// Repeating a call with the same idempotencyKey does not create a second draft; pass "" to send no key.
func (c *Client) CreateCampaign(ctx context.Context, plan any, idempotencyKey string) (*Campaign, error) {
	return call[Campaign](ctx, c, http.MethodPost, campaignsPath, idempotencyKey, plan)
}

// Campaign returns the campaign with the given ID, including its device counts, failure causes and
// forecast.
func (c *Client) Campaign(ctx context.Context, id int64) (*Campaign, error) {
	return call[Campaign](ctx, c, http.MethodGet, campaignPath(id, ""), "", nil)
}

// Campaigns lists the campaigns, newest first. If states such as "PAUSED" are given, it lists only the
// campaigns that are in one of these states.
func (c *Client) Campaigns(ctx context.Context, states ...string) iter.Seq2[*Campaign, error] {
	return List[*Campaign](ctx, c, campaignsPath, "campaigns", queryOf(map[string]string{"state": strings.Join(states, ",")}))
}

// UpdateCampaign updates the fields of a campaign's plan that are present in change. Once the campaign
// has started, only the fields name, note, limits, window, stop and end can be changed.
func (c *Client) UpdateCampaign(ctx context.Context, id int64, change any) (*Campaign, error) {
	return call[Campaign](ctx, c, http.MethodPut, campaignPath(id, ""), "", change)
}

// DeleteCampaign removes a draft, or a campaign that has ended.
func (c *Client) DeleteCampaign(ctx context.Context, id int64) error {
	return c.Do(ctx, http.MethodDelete, campaignPath(id, ""), nil, nil)
}

// StartCampaign starts a draft campaign, either immediately or at the start time given in its plan.
func (c *Client) StartCampaign(ctx context.Context, id int64) (*Campaign, error) {
	return call[Campaign](ctx, c, http.MethodPost, campaignPath(id, "/start"), "", nil)
}

// PauseCampaign pauses a campaign. The pause takes full effect within 10 seconds, after which no more devices
// are told to install the update. The reason may be empty.
func (c *Client) PauseCampaign(ctx context.Context, id int64, reason string) (*Campaign, error) {
	return call[Campaign](ctx, c, http.MethodPost, campaignPath(id, "/pause"), "", platform.CampaignAction{Reason: reason})
}

// ResumeCampaign continues a paused campaign. The devices that have failed or fallen silent so far no longer
// count towards the failure limit (the stop rule), so they do not pause the campaign again.
func (c *Client) ResumeCampaign(ctx context.Context, id int64) (*Campaign, error) {
	return call[Campaign](ctx, c, http.MethodPost, campaignPath(id, "/resume"), "", nil)
}

// ResumeRestoredCampaign continues a paused campaign like [Client.ResumeCampaign], even if devices may run the
// campaign's operation a second time because the server was restored from a backup. ResumeCampaign fails with
// status 409 in that case.
func (c *Client) ResumeRestoredCampaign(ctx context.Context, id int64) (*Campaign, error) {
	return call[Campaign](ctx, c, http.MethodPost, campaignPath(id, "/resume"), "", platform.CampaignResume{Rerun: true})
}

// StopCampaign stops a campaign and cancels the change for all devices that have not yet been told to
// install. It cannot be undone.
func (c *Client) StopCampaign(ctx context.Context, id int64) (*Campaign, error) {
	return call[Campaign](ctx, c, http.MethodPost, campaignPath(id, "/stop"), "", nil)
}

// OpenCampaignWave starts a campaign's next wave (batch of devices) immediately, without waiting for the
// conditions that normally start it. It fails with status 409 unless wave equals the campaign's NextWave.
func (c *Client) OpenCampaignWave(ctx context.Context, id int64, wave int) (*Campaign, error) {
	return call[Campaign](ctx, c, http.MethodPost, campaignPath(id, "/next"), "", platform.CampaignWaveRequest{Wave: &wave})
}

// ExcludeFromCampaign removes the selected devices from a campaign, and returns the updated campaign.
func (c *Client) ExcludeFromCampaign(ctx context.Context, id int64, e CampaignExclusion) (*Campaign, error) {
	return call[Campaign](ctx, c, http.MethodPost, campaignPath(id, "/exclude"), "", e)
}

// RetryCampaign creates a new draft with the same plan for the devices that failed in the given
// campaign. The idempotencyKey works as for [Client.CreateCampaign].
func (c *Client) RetryCampaign(ctx context.Context, id int64, idempotencyKey string) (*Campaign, error) {
	return call[Campaign](ctx, c, http.MethodPost, campaignPath(id, "/retry"), idempotencyKey, nil)
}

// CampaignDeviceFilter selects devices of a campaign. Every field that is set must match.
type CampaignDeviceFilter struct {
	States []string // JSON names of fields of CampaignCounts, such as "failed"
	Wave   *int     // the wave number; the canary wave is 0
	Cause  string   // one of the campaign's Causes
}

// Query returns the filter as query parameters for a campaign's device list, for use with [GetPage] or
// for downloading the list as CSV.
func (f CampaignDeviceFilter) Query() url.Values {
	query := queryOf(map[string]string{"state": strings.Join(f.States, ","), "cause": f.Cause})
	if f.Wave != nil {
		query.Set("wave", strconv.Itoa(*f.Wave))
	}
	return query
}

// CampaignDevices lists the devices of a campaign that match the filter.
func (c *Client) CampaignDevices(ctx context.Context, id int64, f CampaignDeviceFilter) iter.Seq2[*CampaignDevice, error] {
	return List[*CampaignDevice](ctx, c, campaignPath(id, "/devices"), "devices", f.Query())
}

// CampaignExclusion selects the devices to exclude from a campaign.
type CampaignExclusion = platform.CampaignExclusion
