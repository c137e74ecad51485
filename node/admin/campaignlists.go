package admin

import (
	"cmp"
	"context"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/campaign"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/core/table"
	"dormouse/node/service/campaigns/rollout"
)

var (
	campaignStateNames = []string{
		string(rollout.Draft), string(rollout.Scheduled), string(rollout.Running),
		string(rollout.Paused), string(rollout.Stopping), string(rollout.Ended),
	}
	campaignParameters        = []parameter{stateParameter(campaignStateNames)}
	campaignPreviewParameters = []parameter{{name: "draft", schema: tree{"type": "integer", "minimum": 1}, description: "The ID of a draft campaign. The devices excluded from that draft are also excluded from the preview."}}
	campaignDeviceParameters  = []parameter{
		stateParameter(campaign.StateNames[:]),
		{name: "wave", schema: tree{"type": "integer", "minimum": 0}, description: "List only the devices in this wave. The canary is wave 0."},
		{name: "cause", schema: tree{"type": "string"}, description: "List only the devices with this cause code. The campaign lists the causes that have occurred."},
	}
)

// A list that is paged by cursor only declares cursorParams and cursorOnlyParameters instead of pagingParams.
const cursorParams = "pageSize cursor "

var cursorOnlyParameters = []parameter{
	{name: "currentPage", schema: tree{"type": "integer", "minimum": 1, "default": 1},
		description: "The page number to show in the response. It does not select a page, so a number above 1 requires the cursor from the next link."},
	{name: "withTotalPages", schema: tree{"type": "boolean", "const": false}, description: "This list has no totals."},
	{name: "withTotalElements", schema: tree{"type": "boolean", "const": false}, description: "This list has no totals."},
}

func stateParameter(names []string) parameter {
	return parameter{name: "state", schema: tree{"type": "array", "items": tree{"type": "string", "enum": names}},
		description: "One or more states to filter by. Separate them with commas, or repeat the parameter."}
}

// parseStrictQuery parses the request's query string, and records an error for any unknown parameter, because
// ignoring a misspelled filter would return more results than intended. The known parameters are given by the
// arguments declared and shared; the latter is a space-separated list of names.
func parseStrictQuery(w http.ResponseWriter, r *http.Request, declared []parameter, shared string) *parameters {
	w.Header().Del(ignoredHeader)
	q := parseQuery(r.URL.RawQuery)
	known := (&route{query: shared, parameters: declared}).parameterNames()
	for _, name := range slices.Sorted(maps.Keys(q.values)) {
		if !slices.Contains(known, name) {
			q.fault("unknown query parameter %.64s: the supported parameters are %s", name, strings.Join(known, ", "))
		}
	}
	return q
}

// choices parses a query parameter whose values must come from the list names, ignoring case. It returns the
// list index of each value given. For an unknown value, it records an error and returns nil.
func (p *parameters) choices(name string, names []string) (indexes []int) {
	for _, text := range p.list(name) {
		at := slices.IndexFunc(names, func(known string) bool { return strings.EqualFold(known, text) })
		if at < 0 {
			p.fault("%s=%.40s is not valid: it must be one of %s", name, text, strings.Join(names, ", "))
			return nil
		}
		indexes = append(indexes, at)
	}
	return indexes
}

func (h campaignHandlers) list(w http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseStrictQuery(w, r, campaignParameters, pagingParams)
	g := q.paging(platform.DefaultPageSize)
	var states []rollout.State
	for _, i := range q.choices("state", campaignStateNames) {
		states = append(states, rollout.State(campaignStateNames[i]))
	}
	if q.err != nil {
		return answer{}, q.err
	}
	list, err := h.of(r).List(r.Context(), states, g.page())
	return pageOf(r, rollout.ListName, "campaigncollection", g, list, appendCampaign, err)
}

// campaignDeviceFilter parses the query parameters state, wave and cause, which select devices of a
// campaign.
func (p *parameters) campaignDeviceFilter() (f rollout.DeviceFilter) {
	for _, i := range p.choices("state", campaign.StateNames[:]) {
		f.States = append(f.States, campaign.State(i))
	}
	if wave := int(p.integer("wave", -1, 0, rollout.MaxWaves+1)); wave >= 0 {
		f.Wave = &wave
	}
	f.Cause = campaign.Cause(p.text("cause"))
	if text, _ := f.Cause.Text(); f.Cause != "" && text == string(f.Cause) { // Text returns the code itself only if the code is unknown
		p.fault("cause=%.40s is not a valid cause code; use one of the codes that the campaign lists, for example silent, result-5 or 4.04", f.Cause)
	}
	return f
}

// listDevices responds with one page of a campaign's devices as JSON, or with all of them as CSV.
// Writing the CSV file may take a long time, so the request timeout applies to each page separately.
func (h campaignHandlers) listDevices(w http.ResponseWriter, r *http.Request) error {
	id, err := campaignID(r)
	if err != nil {
		return err
	}
	q := parseStrictQuery(w, r, campaignDeviceParameters, pagingParams+"format")
	f := q.campaignDeviceFilter()
	g := q.paging(defaultDevicePageSize)
	form := q.format(r)
	if p := g.page(); p.Total || p.Skip > 0 {
		q.fault("this list does not support page numbers or totals: follow the next link to " +
			"get more devices, and read the totals from the campaign")
	}
	readPage := func(p api.Page) (api.List[rollout.Device], error) {
		ctx, cancel := context.WithTimeout(r.Context(), h.site.Timeout)
		defer cancel()
		return h.of(r).Devices(ctx, id, f, p)
	}
	switch takesJSON, _ := acceptable(r.Header.Values("Accept")); {
	case q.err != nil:
		return q.err
	case form == mediaCSV:
		h.site.streamCSV(w, r, "campaigns", "campaign-"+strconv.FormatInt(id, 10)+".csv", "", func(to io.Writer) error {
			to = csvFor(callerOf(r), to, ',')
			if csvPrefix(r) != "" { // a person will open the file
				return writeCampaignDevices(table.Download(to), readPage)
			}
			return writeCampaignDevices(table.CSV(to), readPage)
		})
		return nil
	case form == mediaExcel || !takesJSON:
		return api.Refuse(api.ErrNotAcceptable, "This list is available only as JSON or CSV.")
	}
	list, err := readPage(g.page())
	a, err := pageOf(r, "devices", mediaFound, g, list, appendJSON, err)
	err = cmp.Or(err, a.refusal)
	if err == nil {
		withoutURLCredentials(a, callerOf(r)).write(w, r)
	}
	return err
}

// campaignColumns lists the column headers of the CSV export of a campaign's devices. They equal the
// field names in a device's JSON.
var campaignColumns = strings.Fields("id name wave state already watched unheard setAside since attempt operationId cause reason phase waiting hw hwrev fw type cell")

func campaignRow(d *rollout.Device) []table.Cell {
	text := table.Text
	number := func(n int) table.Cell { return table.Number(strconv.Itoa(n)) }
	flag := func(set bool) table.Cell { return text(strconv.FormatBool(set)) }
	since := ""
	if !d.Since.IsZero() {
		since = d.Since.UTC().Format(time.RFC3339)
	}
	return []table.Cell{
		text(d.ID), text(d.Name), number(d.Wave), text(d.State), flag(d.Already), flag(d.Watched), flag(d.Unheard), flag(d.SetAside),
		text(since), number(d.Attempt), text(d.Operation), text(string(d.Cause)), text(d.Reason), text(d.Phase), text(d.Waiting),
		text(d.Hardware), text(d.Revision), text(d.Firmware), text(d.Type), text(d.Cell),
	}
}

// writeCampaignDevices writes a header and all devices of a campaign to the table t, fetching them with
// readPage. The header stays in the buffer of t, so an error on the first page can still be sent as an
// error response.
func writeCampaignDevices(t table.Writer, readPage func(api.Page) (api.List[rollout.Device], error)) error {
	if err := t.Row(textCells(campaignColumns...)...); err != nil {
		return err
	}
	for p := (api.Page{Size: platform.MaxPageSize}); ; {
		list, err := readPage(p)
		if err != nil {
			return err
		}
		for i := range list.Items {
			if err := t.Row(campaignRow(&list.Items[i])...); err != nil {
				return err
			}
		}
		p.Cursor = list.Cursor
		if p.Cursor == "" {
			return t.Close()
		}
	}
}
