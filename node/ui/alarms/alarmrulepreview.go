package alarms

import (
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"dormouse/actors/alarmrule"
	"dormouse/internal/domain/search"
	"dormouse/node/service/alarmrules"
	"dormouse/node/service/devicetypes"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
	"dormouse/node/view"
)

// rulePreview shows which alarms the rule in the form would have raised, and which devices it cannot evaluate.
type rulePreview struct {
	alarmrules.Preview
	IsSilence                bool
	Outcome, Basis, Coverage string
	Chart                    *fleetview.Chart
	Reasons                  map[string][]alarmrules.BlindDevice
	Rows                     []previewAlarmRow // the newest first
}

type previewAlarmRow struct {
	Device          web.Link
	Path            string // set only if the rule's path has a wildcard
	Severity        web.Look
	Raised, Cleared words.Moment
}

// previewRule tests the posted rule against the data of the last week.
func previewRule(v *web.Visit) (*rulePreview, error) {
	body, err := formToRule(v.PostForm)
	if err != nil {
		return nil, err
	}
	measure := alarmrule.Measure(v.FormText("measure"))
	p := &rulePreview{IsSilence: measure == alarmrule.OfSilence, Reasons: map[string][]alarmrules.BlindDevice{}}
	if err := v.Do(http.MethodPost, alarmrules.PreviewPath, body, &p.Preview); err != nil {
		return nil, err
	}
	p.Outcome, p.Basis = view.DescribeRulePreview(&p.Preview, p.IsSilence, "in the last 7 days")
	p.Coverage = describeCoverage(p.Blind, p.Devices)
	for _, d := range p.BlindDevices {
		p.Reasons[d.Reason] = append(p.Reasons[d.Reason], d)
	}
	path, _ := alarmrule.ParsePattern(v.FormText("path")) // some measures have no path
	for _, a := range slices.Backward(p.Alarms) {
		if !path.HasStar() {
			a.Path = ""
		}
		device := web.Link{Name: a.Name, Address: web.DeviceURL(a.Device, "measurements")}
		p.Rows = append(p.Rows, previewAlarmRow{
			device, a.Path, web.SeverityLooks[a.Worst], v.Clock.Moment(a.Raised.Time),
			v.Clock.Moment(a.Cleared.Time),
		})
	}
	if measure == alarmrule.OfValue && p.Series != "" {
		p.addChart(v, body.Filter, path)
	}
	return p, nil
}

// addChart adds a chart of the devices' values, with the posted limits as lines. If the chart cannot be loaded, the
// preview gets a warning instead.
func (p *rulePreview) addChart(v *web.Visit, filter string, path alarmrule.Pattern) {
	search, _ := search.Parse(filter) // the API has already validated the filter
	q := url.Values{"series": {p.Series}}
	span := web.RangeUntilNow(web.RangeIndex("7d"), v.Clock.Now)
	if path.HasStar() {
		q.Set("instances", "all")
	}
	c, err := fleetview.LoadChart(v, search, q, &span)
	if err != nil {
		p.Warnings = append(p.Warnings, "The chart cannot be shown. "+web.AsError(err).Message)
		return
	}
	var limits []fleetview.LimitLine
	for i := range alarmrule.MaxLevels {
		for _, side := range []string{"above", "below"} {
			if x, ok := parseDecimal(v.FormText(levelPrefix(i) + side)); ok {
				limits = append(limits, fleetview.LimitLine{
					Severity: web.SeverityLooks[v.FormText(levelPrefix(i)+"severity")], Side: side, Value: x,
				})
			}
		}
	}
	p.Chart = fleetview.NewChart(&c, span, v.Clock, limits...)
	for _, note := range fleetview.ChartNotes(&c, q) {
		p.Warnings = append(p.Warnings, "About the chart: "+note.Text)
	}
}

// ruleRecordOffer offers to record a rule's resource, so that the resource gets a history. Name is the name of the
// resource's object, or "" if recording the object would not help.
type ruleRecordOffer struct{ Name, Effect string }

// loadRuleRecordOffer returns the offer to record the form's resource. It returns nil if the form has no valid
// resource path, or if the rule uses a decoded field.
func loadRuleRecordOffer(v *web.Visit) *ruleRecordOffer {
	pattern, err := alarmrule.ParsePattern(v.FormText("path"))
	if err != nil || v.FormText("field") != "" {
		return nil
	}
	path := pattern.First()
	t, err := deviceview.Record(v, strconv.Itoa(int(path.Object())), "", true)
	wouldChange := func(r devicetypes.RecordedResource) bool { return r.ID == path.Resource() && !r.Kept }
	if err == nil && (t.Created || slices.ContainsFunc(t.Resources, wouldChange)) {
		return &ruleRecordOffer{t.Name, t.Describe()}
	}
	return &ruleRecordOffer{}
}

// recordForRule starts recording the object of the form's resource, and shows the form again.
func recordForRule(v *web.Visit) (string, error) {
	path, err := alarmrule.ParsePattern(v.FormText("path"))
	if err != nil {
		return "", web.InvalidField("path", "%v", err)
	}
	if _, err := deviceview.Record(v, strconv.Itoa(int(path.First().Object())), "", false); err != nil {
		return "", err
	}
	return "", web.ErrShowFormAgain
}
