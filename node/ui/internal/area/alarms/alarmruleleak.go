package alarms

import (
	"encoding/json"
	"maps"
	"net/url"
	"regexp"
	"slices"

	"dormouse/codec/format"
	"dormouse/internal/omameter"
	"dormouse/node/backend"
	"dormouse/node/ui/internal/kit/fleetchart"
	"dormouse/node/ui/internal/kit/forms"
	"dormouse/node/ui/internal/kit/web"
)

// Water meters report either a running total, or the use of each interval (docs/meters.md). The preset for
// leaks needs another rule for each kind.

const leakPresetID = "leak"

// flowField matches the fields that the meter decoder makes of object 10266, Water Flow Readings.
var flowField = regexp.MustCompile(`^10266_(\d+)$`)

// adaptLeakPreset fits the preset to the tenant's meters, unless the parameter "meter" chooses a kind. The note
// says for which kind the form is, and links to the other.
func adaptLeakPreset(v *web.Visit, form url.Values) fleetchart.LinkedNote {
	instance, hasIntervals := meterFlowInstance(v)
	if kind := v.URL.Query().Get("meter"); kind != "" {
		hasIntervals = kind == "intervals"
	}
	if !hasIntervals {
		if v.FormatObstacle(format.Fifth, "have counters") != "" {
			form.Del("counter")
		}
		other := forms.Choice{Name: "My meters report consumption per interval", Value: "?preset=leak&meter=intervals"}
		return fleetchart.LinkedNote{Text: "This rule is for meters that report a running total.", Links: []forms.Choice{other}}
	}
	form.Set("measure", "value")
	form.Set("path", "/10266/"+instance+"/6029")
	form.Set("field", "10266_"+instance)
	form.Del("per")
	form.Del("counter")
	other := forms.Choice{Name: "My meters report a running total", Value: "?preset=leak&meter=total"}
	return fleetchart.LinkedNote{Text: "This rule is for meters that report consumption per interval, using the OMA meter objects.", Links: []forms.Choice{other}}
}

// meterFlowInstance reports whether the tenant has the meter decoder. instance is the first instance of the flow
// that the decoder's output names, or else that of the reference firmware.
func meterFlowInstance(v *web.Visit) (instance string, found bool) {
	var decoder struct {
		Output struct{ Fields map[string]json.RawMessage }
	}
	found = v.Get(backend.DecodersPath+"/"+omameter.Name, nil, &decoder) == nil
	for _, field := range slices.Sorted(maps.Keys(decoder.Output.Fields)) {
		if match := flowField.FindStringSubmatch(field); match != nil {
			return match[1], found
		}
	}
	return "1", found
}
