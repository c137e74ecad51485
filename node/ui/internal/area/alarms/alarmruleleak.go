package ui

import (
	"encoding/json"
	"maps"
	"net/url"
	"regexp"
	"slices"

	"dormouse/codec/format"
	"dormouse/internal/omameter"
	"dormouse/node/backend"
)

// Water meters report either a running total, or the use of each interval (docs/meters.md). The preset for
// leaks needs another rule for each kind.

const leakPresetID = "leak"

// flowField matches the fields that the meter decoder makes of object 10266, Water Flow Readings.
var flowField = regexp.MustCompile(`^10266_(\d+)$`)

// adaptLeakPreset fits the preset to the tenant's meters, unless the parameter "meter" chooses a kind. The note
// says for which kind the form is, and links to the other.
func (v *visit) adaptLeakPreset(form url.Values) linkedNote {
	instance, hasIntervals := v.meterFlowInstance()
	if kind := v.URL.Query().Get("meter"); kind != "" {
		hasIntervals = kind == "intervals"
	}
	if !hasIntervals {
		if v.formatObstacle(format.Fifth, "have counters") != "" {
			form.Del("counter")
		}
		other := choice{Name: "My meters report consumption per interval", Value: "?preset=leak&meter=intervals"}
		return linkedNote{"This rule is for meters that report a running total.", []choice{other}}
	}
	form.Set("measure", "value")
	form.Set("path", "/10266/"+instance+"/6029")
	form.Set("field", "10266_"+instance)
	form.Del("per")
	form.Del("counter")
	other := choice{Name: "My meters report a running total", Value: "?preset=leak&meter=total"}
	return linkedNote{"This rule is for meters that report consumption per interval, using the OMA meter objects.", []choice{other}}
}

// meterFlowInstance reports whether the tenant has the meter decoder. instance is the first instance of the flow
// that the decoder's output names, or else that of the reference firmware.
func (v *visit) meterFlowInstance() (instance string, found bool) {
	var decoder struct {
		Output struct{ Fields map[string]json.RawMessage }
	}
	found = v.get(backend.DecodersPath+"/"+omameter.Name, nil, &decoder) == nil
	for _, field := range slices.Sorted(maps.Keys(decoder.Output.Fields)) {
		if match := flowField.FindStringSubmatch(field); match != nil {
			return match[1], found
		}
	}
	return "1", found
}
