package campaignview

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/campaign"
	"dormouse/internal/util/human"
	"dormouse/node/api/access"
	"dormouse/node/client"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
	"dormouse/node/view"
)

const (
	// ListAddress is the URL of the list of campaigns.
	ListAddress = web.Root + "firmware/campaigns"
	// CreatePermissions are the permissions that the form of a new campaign needs.
	CreatePermissions = access.InventoryRead | access.OperationRead | access.OperationCreate
	// maxActiveCampaigns is how many campaigns a tenant can have under way.
	maxActiveCampaigns = 100
	// maxSearchedCampaigns is how many of the newest campaigns the search field can find by name.
	maxSearchedCampaigns = 50
	// menuCountTimeout limits how long a page waits for the count in its menu.
	menuCountTimeout = 100 * time.Millisecond
)

// Address returns the URL of a campaign's page.
func Address(id int64) string { return fmt.Sprint(ListAddress, "/", id) }

// NewFormAddress returns the URL of the form for a new campaign, or "" if the user cannot
// create one.
func NewFormAddress(v *web.Visit, params url.Values) string {
	if !v.Can(CreatePermissions) {
		return ""
	}
	return web.WithQuery(ListAddress+"/new", params)
}

// Row is a campaign as lists show it.
type Row struct {
	ID                  int64
	Name, Address       string
	What, Who           string
	State               web.Look
	Headline, Text, Sum string
	Bar                 []web.BarSegment
	Created             words.Moment
	NeedsPerson         bool
}

// NewRow describes a campaign for a list.
func NewRow(v *web.Visit, c *rollout.Campaign) Row {
	return Row{
		ID: c.ID, Name: c.Name, Address: Address(c.ID), What: view.DescribePlanChange(&c.Plan), Who: v.ShortActor(c.Creator),
		State: StateLook(c), Headline: Headline(v, c), Text: Detail(c, v.Clock), Sum: summarizeCampaign(c),
		Bar:     ProgressBar(&c.Counts),
		Created: v.Clock.Moment(c.Created), NeedsPerson: needsPerson(c),
	}
}

// Active holds the campaigns that were started and have not ended, the newest first.
type Active []Row

// LoadActive reads the active campaigns. The result is empty if the user may not see campaigns. LoadActive
// returns by the visit's deadline even if the store is still blocked, so that no page has to wait for a
// leader election.
func LoadActive(v *web.Visit) (Active, error) {
	if !v.Can(access.OperationRead) {
		return nil, nil
	}
	var list []rollout.Campaign
	api := v.API()
	ctx := v.Context()
	read := make(chan error, 1)
	go func() {
		states := fmt.Sprintf("%s,%s,%s,%s", rollout.Scheduled, rollout.Running, rollout.Paused, rollout.Stopping)
		page, err := client.GetPage[rollout.Campaign](ctx, api, rollout.Path, rollout.ListName, url.Values{
			"state": {states}, "pageSize": {strconv.Itoa(maxActiveCampaigns)},
		})
		if err == nil {
			list = page.Items
		}
		read <- err
	}()
	select {
	case <-ctx.Done():
		return nil, &web.Error{
			Status: http.StatusServiceUnavailable, Kind: "campaigns/Timeout",
			Message: "Loading the campaigns timed out.",
		}
	case err := <-read:
		var active Active
		for i := range list {
			active = append(active, NewRow(v, &list[i]))
		}
		return active, err
	}
}

// Waiting returns the campaigns that cannot continue until a user acts.
func (a Active) Waiting() []Row {
	return slices.DeleteFunc(slices.Clone(a), func(r Row) bool { return !r.NeedsPerson })
}

// Proceeding returns the campaigns that do not wait for a user.
func (a Active) Proceeding() []Row {
	return slices.DeleteFunc(slices.Clone(a), func(r Row) bool { return r.NeedsPerson })
}

// DescribeWaiting returns a text such as "2 campaigns are waiting for you", or "" if no campaign is
// waiting.
func (a Active) DescribeWaiting() string {
	n := int64(len(a.Waiting()))
	if n == 0 {
		return ""
	}
	return words.Count(n, "campaign") + human.OneOrMany(n, " is", " are") + " waiting for you"
}

// Sentence says how many campaigns are waiting for the user, or else how many are under way.
func (a Active) Sentence() string {
	switch n := int64(len(a)); {
	case n == 0:
		return "No campaign is under way"
	case len(a.Waiting()) > 0:
		return a.DescribeWaiting()
	default:
		return words.Count(n, "campaign") + human.OneOrMany(n, " is", " are") + " under way"
	}
}

// LoadActiveWithin calls LoadActive with the timeout d, for a page on which the campaigns are optional. It
// returns no campaigns if loading fails or times out.
func LoadActiveWithin(v *web.Visit, d time.Duration) Active {
	v, cancel := web.WithTimeout(v, d)
	defer cancel()
	active, _ := LoadActive(v)
	return active
}

// CountActive returns the number of active campaigns for the main menu. It returns "" if there are none,
// or if the API does not respond in time.
func CountActive(v *web.Visit) string {
	if n := len(LoadActiveWithin(v, menuCountTimeout)); n > 0 {
		return strconv.Itoa(n)
	}
	return ""
}

// LoadNewest returns the newest campaigns for the search field. It returns no campaigns if loading fails or
// times out, because the search also works without them.
func LoadNewest(v *web.Visit) []rollout.Campaign {
	v, cancel := web.WithTimeout(v, web.SidebarTimeout)
	defer cancel()
	list, _, _ := web.GetListPage[rollout.Campaign](v, rollout.Path, rollout.ListName, url.Values{
		"pageSize": {strconv.Itoa(maxSearchedCampaigns)},
	})
	return list
}

// PausedLink returns a link to the campaign whose pause has raised an alarm of that type.
// For other alarms the link is empty.
func PausedLink(v *web.Visit, alarmType string) web.Link {
	number, is := strings.CutPrefix(alarmType, rollout.AlarmType)
	id, err := strconv.ParseInt(number, 10, 64)
	if !is || err != nil || !v.Can(access.OperationRead) {
		return web.Link{}
	}
	return web.Link{Name: "Open the campaign", Address: Address(id)}
}

// A plan has no field for software, so the fields of the form's tab "Software" become an
// operationPrototype with c8y_SoftwareUpdate, which installs one component or package.

// SoftwareKind names the tab "Software" of the campaign form. A campaign that is created in that tab has
// the kind campaign.Firmware.
const SoftwareKind campaign.Kind = "software"
