package alarms

import (
	"encoding/json"
	"maps"
	"net/url"
	"regexp"
	"slices"

	"dormouse/codec/omameter"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
)

// Water meters report either a running total or the consumption in each interval (see docs/meters.md). The leak
// preset needs a different rule for each kind of meter.

const leakPresetID = "leak"

// flowField matches the fields that the meter decoder produces for object 10266, Water Flow Readings.
var flowField = regexp.MustCompile(`^10266_(\d+)$`)

// adaptLeakPreset adapts the leak preset to the kind of meter that the tenant uses, or to the kind that the URL
// parameter "meter" selects. The returned note says which kind the form is for, and links to the other kind.
func adaptLeakPreset(v *web.Visit, form url.Values) fleetview.LinkedNote {
	instance, hasIntervals := meterFlowInstance(v)
	if kind := v.URL.Query().Get("meter"); kind != "" {
		hasIntervals = kind == "intervals"
	}
	const rare = " It ignores meters whose readings are more than 3 hours apart, because they cannot show that the water has stopped."
	if !hasIntervals {
		other := web.Choice{Name: "My meters report consumption per interval", Value: "?preset=leak&meter=intervals"}
		return fleetview.LinkedNote{
			Text: "This rule is for meters that report a running total." + rare, Links: []web.Choice{other},
		}
	}
	form.Set("measure", "value")
	form.Set("path", "/10266/"+instance+"/6029")
	form.Set("field", "10266_"+instance)
	form.Del("per")
	form.Del("counter")
	other := web.Choice{Name: "My meters report a running total", Value: "?preset=leak&meter=total"}
	return fleetview.LinkedNote{
		Text:  "This rule is for meters that report consumption per interval, using the OMA meter objects." + rare,
		Links: []web.Choice{other},
	}
}

// meterFlowInstance reports whether the tenant has the meter decoder. instance is the first instance of object
// 10266 in the decoder's output, or else 1, which the reference firmware uses.
func meterFlowInstance(v *web.Visit) (instance string, found bool) {
	var decoder api.Decoder
	found = v.Get(api.DecodersPath+"/"+omameter.Name, nil, &decoder) == nil
	var output, fields platform.Members
	if decoder.Output != nil { // the API has validated the definition
		_ = json.Unmarshal(*decoder.Output, &output)
		_ = json.Unmarshal(output["fields"], &fields)
	}
	for _, field := range slices.Sorted(maps.Keys(fields)) {
		if match := flowField.FindStringSubmatch(field); match != nil {
			return match[1], found
		}
	}
	return "1", found
}
