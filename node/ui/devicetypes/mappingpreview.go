package devicetypes

import (
	"cmp"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/objectview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// mappingPreview shows what the mapping in the form would produce from sample values, before it is saved.
type mappingPreview struct {
	Errors  []string     // errors in the form; if there are any, no value was tried
	Typed   *previewRow  // the result for the value that the user typed, or nil
	Rows    []previewRow // the results for the last values of devices
	Devices []string     // IDs of those devices, which the form posts back
	Hidden  bool         // the user may not see the values of devices
	Reach   []reachLine  // for each decoder, the devices that it applies to
}

// previewRow is a value together with the outputs that the mapping would produce from it.
type previewRow struct {
	Device, Address, Path string
	Came                  words.Moment
	Value, Refused        string
	Becomes               []outputLabel
}

// maxPreviewDevices limits the devices whose values the preview shows.
const maxPreviewDevices = 5

// previewMapping asks the API to apply a mapping to the typed value and to the last values of a few
// devices. It stores nothing. If the mapping is invalid, the result lists the errors.
func previewMapping(
	v *web.Visit, t *objectview.DeviceType, resource int, m *api.ResourceMapping, fields url.Values,
) (mappingPreview, error) {
	preview := mappingPreview{Hidden: !v.Can(access.DataRead | access.InventoryRead)}
	request := api.MappingTrial{Mapping: platform.Encode(m)}
	if value := fields.Get("try"); value != "" {
		request.Value = &value
	}
	names := map[string]string{}
	if !preview.Hidden {
		devices, err := devicesWithObject(v, int(t.Object), fields["on"])
		if err != nil {
			return preview, err
		}
		for _, d := range devices {
			names[d.ID] = d.Name
			request.Devices = append(request.Devices, d.ID)
		}
		preview.Devices = request.Devices
	}
	var answer api.MappingTried
	err := v.Do(http.MethodPost, t.Path(resource)+"/trial?version="+url.QueryEscape(t.Version), request, &answer)
	if err != nil {
		fault, _ := platform.ParseFault([]byte(web.AsError(err).Body)) // it may list the mapping's errors
		for _, f := range fault.Faults {
			preview.Errors = append(preview.Errors, fieldErrorPrefix(f.Member)+f.Text)
		}
	}
	if err != nil && len(preview.Errors) == 0 {
		return preview, err
	}
	for i := range answer.Decoders {
		preview.Reach = append(preview.Reach, describeReach(&answer.Decoders[i]))
	}
	for i := range answer.Values {
		row := newPreviewRow(&answer.Values[i], v.Clock)
		if answer.Values[i].Source == "" {
			preview.Typed = &row
			continue
		}
		row.Device = names[answer.Values[i].Source]
		row.Address = web.DeviceURL(answer.Values[i].Source, "")
		preview.Rows = append(preview.Rows, row)
	}
	return preview, nil
}

// devicesWithObject returns a few devices that have an object. If known is not nil, it holds their
// IDs from an earlier call. A search may have to read all devices, so it gives up after a second
// and returns none.
func devicesWithObject(v *web.Visit, object int, known []string) (list []platform.Source, err error) {
	query := url.Values{"pageSize": {strconv.Itoa(maxPreviewDevices)}}
	if known != nil {
		known = known[:min(len(known), maxPreviewDevices)]
		if len(known) == 0 || known[0] == "" {
			return nil, nil
		}
		query.Set("ids", strings.Join(known, ","))
	} else {
		// A device lists an object with an instance (/3/0), bare (/3) or with its version (/3;ver=1.1).
		prefix := "c8y_LwM2MRegistration.objects eq '/" + strconv.Itoa(object)
		query.Set("query", prefix+"/*' or "+prefix+"' or "+prefix+";*'")
	}
	quick, cancel := web.WithTimeout(v, time.Second)
	defer cancel()
	found, _, err := web.GetListPage[platform.Source](
		quick, platform.ObjectsPath, platform.ManagedObjects, query)
	if err != nil && quick.Context().Err() != nil && v.Context().Err() == nil {
		return nil, nil
	}
	return found, err
}

// fieldErrorPrefix returns the label of the form section that corresponds to a JSON field of the mapping,
// such as "Alarm, text: ". It returns "" for an unknown field.
func fieldErrorPrefix(member string) string {
	if strings.HasPrefix(member, "customActions") && strings.HasSuffix(member, ".filter") {
		return "Decoder, only for: "
	}
	for _, m := range []struct{ member, words string }{
		{"measurement", "Measurement"}, {"alarm.when", "Alarm condition"}, {"alarm", "Alarm"}, {"event", "Event"},
		{"validation", "Check before writing"},
		{"customActions", "Kept with the device"}, {"autoObserve", "Observe"}, {"attributes", "Attributes"},
	} {
		if rest, ok := strings.CutPrefix(member, m.member); ok {
			if _, last, ok := strings.Cut(rest, "."); ok && last != "value" {
				return m.words + ", " + last + ": "
			}
			return m.words + ": "
		}
	}
	return ""
}

// maxPreviewValue limits the characters of a value in the preview. A payload may have thousands.
const maxPreviewValue = 40

func newPreviewRow(t *api.TriedValue, c words.Clock) previewRow {
	row := previewRow{
		Path:    t.Path,
		Value:   human.Clip(words.UnquoteJSON(t.Value), maxPreviewValue),
		Refused: t.Refused,
	}
	if t.Time != nil {
		row.Came = c.Moment(*t.Time)
	}
	for i := range t.Becomes {
		row.Becomes = append(row.Becomes, effectLabel(&t.Becomes[i]))
	}
	return row
}

// effectLabel returns the icon and the text that show an output of a mapping.
func effectLabel(o *api.MappingEffect) outputLabel {
	text := *cmp.Or(o.Text, new(""))
	switch o.Kind {
	case "MEASUREMENT":
		return outputLabel{
			"chart", "", "Measurement", strings.TrimSpace(o.Series + " = " + words.UnquoteJSON(o.Value) + " " + o.Unit),
		}
	case "ALARM":
		switch {
		case strings.HasPrefix(o.Type, "c8y_LWM2M"): // the server's own alarm about a failed mapping
			return outputLabel{"s-failed", "bad", "Fails", text}
		case o.Status == "CLEARED":
			return outputLabel{"alarm", "", "Clears", "alarms of type " + o.Type}
		}
		return outputLabel{"alarm", "", alarmLabel(o.Severity, o.Status), text}
	case "EVENT":
		return outputLabel{"ops", "", "Event", text}
	case "DECODER":
		return outputLabel{"out", "", "To decoder " + o.Decoder, human.Bytes(int64(len(o.Bytes)))}
	}
	return outputLabel{
		"devices", "", "Kept with the device",
		strings.Trim(o.Fragment+"."+o.Member, ".") + " = " + human.Clip(words.UnquoteJSON(o.Value), maxPreviewValue),
	}
}
