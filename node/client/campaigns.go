package client

import (
	"context"
	"iter"
	"net/http"
	"net/url"
	"strconv"
	"strings"
)

const campaignsPath = "/service/lwm2m-agent/campaigns"

// campaignPath returns the path of a campaign, followed by below.
func campaignPath(id int64, below string) string {
	return campaignsPath + "/" + strconv.FormatInt(id, 10) + below
}

// PreviewCampaign says how many devices fit a plan, and when it would end. It changes nothing.
// The plan is as for [Client.CreateCampaign].
func (c *Client) PreviewCampaign(ctx context.Context, plan any) (*CampaignPreview, error) {
	return call[CampaignPreview](ctx, c, http.MethodPost, campaignsPath+"/preview", "", plan)
}

// CreateCampaign makes a draft. The plan is sent as JSON: pass a map or a json.RawMessage with the
// members of docs/campaign-reference.md. The node fills in those that are absent. A call that repeats an
// idempotencyKey makes no second draft; "" is no key.
func (c *Client) CreateCampaign(ctx context.Context, plan any, idempotencyKey string) (*Campaign, error) {
	return call[Campaign](ctx, c, http.MethodPost, campaignsPath, idempotencyKey, plan)
}

// Campaign reads a campaign with its counts, causes and forecast.
func (c *Client) Campaign(ctx context.Context, id int64) (*Campaign, error) {
	return call[Campaign](ctx, c, http.MethodGet, campaignPath(id, ""), "", nil)
}

// Campaigns lists the campaigns, the newest first. If states such as "PAUSED" are given, it lists
// only those in one of them.
func (c *Client) Campaigns(ctx context.Context, states ...string) iter.Seq2[*Campaign, error] {
	return List[*Campaign](ctx, c, campaignsPath, "campaigns", queryOf(map[string]string{"state": strings.Join(states, ",")}))
}

// UpdateCampaign changes the members of the plan that change has. After the start, only limits,
// window, stop and end may differ.
func (c *Client) UpdateCampaign(ctx context.Context, id int64, change any) (*Campaign, error) {
	return call[Campaign](ctx, c, http.MethodPut, campaignPath(id, ""), "", change)
}

// DeleteCampaign removes a draft, or a campaign that has ended.
func (c *Client) DeleteCampaign(ctx context.Context, id int64) error {
	return c.Do(ctx, http.MethodDelete, campaignPath(id, ""), nil, nil)
}

// StartCampaign starts a draft, now or at the start that its plan names.
func (c *Client) StartCampaign(ctx context.Context, id int64) (*Campaign, error) {
	return call[Campaign](ctx, c, http.MethodPost, campaignPath(id, "/start"), "", nil)
}

// PauseCampaign holds a campaign: after 10 s no device is told to install. The reason may be "".
func (c *Client) PauseCampaign(ctx context.Context, id int64, reason string) (*Campaign, error) {
	return call[Campaign](ctx, c, http.MethodPost, campaignPath(id, "/pause"), "", map[string]string{"reason": reason})
}

// ResumeCampaign continues a paused campaign. The stop rule no longer counts the devices that are bad so far.
func (c *Client) ResumeCampaign(ctx context.Context, id int64) (*Campaign, error) {
	return call[Campaign](ctx, c, http.MethodPost, campaignPath(id, "/resume"), "", nil)
}

// StopCampaign cancels all devices that were not told to install. It cannot be undone.
func (c *Client) StopCampaign(ctx context.Context, id int64) (*Campaign, error) {
	return call[Campaign](ctx, c, http.MethodPost, campaignPath(id, "/stop"), "", nil)
}

// OpenCampaignWave opens a wave, whatever its gate waits for. The status is 409 unless the wave is
// the campaign's NextWave.
func (c *Client) OpenCampaignWave(ctx context.Context, id int64, wave int) (*Campaign, error) {
	return call[Campaign](ctx, c, http.MethodPost, campaignPath(id, "/next"), "", map[string]int{"wave": wave})
}

// CampaignExclusion names the devices to take out of a campaign. Set exactly one field.
type CampaignExclusion struct {
	Filter    string   `json:"filter,omitempty"` // search words such as "hw:C"
	DeviceIDs []string `json:"deviceIds,omitempty"`
}

// ExcludeFromCampaign takes devices out of a campaign.
func (c *Client) ExcludeFromCampaign(ctx context.Context, id int64, e CampaignExclusion) (*Campaign, error) {
	return call[Campaign](ctx, c, http.MethodPost, campaignPath(id, "/exclude"), "", e)
}

// RetryCampaign makes a new draft with the same plan, for the devices that have failed. The
// idempotencyKey is as for [Client.CreateCampaign].
func (c *Client) RetryCampaign(ctx context.Context, id int64, idempotencyKey string) (*Campaign, error) {
	return call[Campaign](ctx, c, http.MethodPost, campaignPath(id, "/retry"), idempotencyKey, nil)
}

// CampaignDeviceFilter selects devices of a campaign. Every field that is set must match.
type CampaignDeviceFilter struct {
	States []string // names of counts, such as "failed"
	Wave   *int     // the canary is 0
	Cause  string   // one of the campaign's Causes
}

// Query returns the filter as parameters of the list of devices, for [GetPage] and for a CSV file.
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
