package ui

import (
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/node/ui/words"
)

// trial is what values would become by a form, saved or not.
type trial struct {
	Cannot  []string   // what is wrong with the form; then nothing is tried
	Typed   *triedRow  // the value that somebody typed, nil for none
	Rows    []triedRow // the last ones of devices
	Devices []string   // IDs of those: they come back with the form
	Hidden  bool       // one may not see values
}

// triedRow is a value with what it would become.
type triedRow struct {
	Device, Address, Path string
	Came                  words.Moment
	Value, Refused        string
	Becomes               []becoming
}

// triedValue is one as the API has it.
type triedValue struct {
	Source, Path, Refused string
	Value                 json.RawMessage
	Time                  time.Time
	Becomes               []outcome
}

// outcome is what a value becomes, by kind.
type outcome struct {
	Kind, Type, Series, Unit, Severity, Status, Text string
	Fragment, Member, Decoder                        string
	Value                                            json.RawMessage
	Bytes                                            []byte
}

// mostTried is how many devices are shown.
const mostTried = 5

func (v *visit) try(t *shownType, resource int, m *valueMap, fields url.Values) (trial, error) {
	tried := trial{Hidden: !v.can(access.DataRead | access.InventoryRead)}
	asked := struct {
		Mapping *valueMap `json:"mapping"`
		Value   *string   `json:"value,omitempty"`
		Devices []string  `json:"devices,omitempty"`
	}{Mapping: m}
	if value := fields.Get("try"); value != "" {
		asked.Value = &value
	}
	names := map[string]string{}
	if !tried.Hidden {
		some, err := v.devicesWith(t.ObjectID, fields["on"])
		if err != nil {
			return tried, err
		}
		for _, d := range some {
			names[d.ID], asked.Devices = d.Name, append(asked.Devices, d.ID)
		}
		tried.Devices = asked.Devices
	}
	var said struct {
		Values []triedValue
		Faults []struct{ Member, Text string }
	}
	err := v.ask(http.MethodPost, t.path(resource)+"/trial?version="+url.QueryEscape(t.Version), asked, &said)
	if err != nil {
		_ = json.Unmarshal([]byte(faultOf(err).Body), &said) // a refusal may list the faults
	}
	for _, f := range said.Faults {
		tried.Cannot = append(tried.Cannot, memberInWords(f.Member)+f.Text)
	}
	if err != nil && len(tried.Cannot) == 0 {
		return tried, err
	}
	for i := range said.Values {
		row := triedRowOf(&said.Values[i], v.clock)
		if said.Values[i].Source == "" {
			tried.Typed = &row
			continue
		}
		row.Device, row.Address = names[said.Values[i].Source], deviceAddress(said.Values[i].Source, "")
		tried.Rows = append(tried.Rows, row)
	}
	return tried, nil
}

// devicesWith are some devices that have an object: those with the IDs where a form brings
// them. To find none takes a look at all, which gets little time.
func (v *visit) devicesWith(object int, known []string) (list []struct{ ID, Name string }, err error) {
	said := url.Values{"pageSize": {strconv.Itoa(mostTried)}}
	if known != nil {
		if known = known[:min(len(known), mostTried)]; len(known) == 0 || known[0] == "" {
			return nil, nil
		}
		said.Set("ids", strings.Join(known, ","))
	} else {
		at := "c8y_LwM2MRegistration.objects eq '/" + strconv.Itoa(object)
		said.Set("query", at+"/*' or "+at+"' or "+at+";*'")
	}
	quick, cancel := within(v, time.Second)
	defer cancel()
	var found struct {
		Objects []struct{ ID, Name string } `json:"managedObjects"`
	}
	if err := quick.get(platform.ObjectsPath, said, &found); err != nil {
		if quick.Context().Err() != nil && v.Context().Err() == nil {
			return nil, nil
		}
		return nil, err
	}
	return found.Objects, nil
}

// memberInWords is where in a form a fault is.
func memberInWords(member string) string {
	for _, m := range []struct{ member, words string }{
		{"measurement", "Measurement"}, {"alarm.when", "Rule of the alarm"}, {"alarm", "Alarm"}, {"event", "Event"}, {"validation", "Check before writing"},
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

func triedRowOf(t *triedValue, c words.Clock) triedRow {
	row := triedRow{Path: t.Path, Value: plainValue(t.Value), Refused: t.Refused, Came: c.Moment(t.Time)}
	for i := range t.Becomes {
		row.Becomes = append(row.Becomes, t.Becomes[i].inWords())
	}
	return row
}

// plainValue is a value of JSON as people read it.
func plainValue(raw json.RawMessage) string {
	var s string
	if json.Unmarshal(raw, &s) == nil {
		return s
	}
	return string(raw)
}

func (o *outcome) inWords() becoming {
	switch o.Kind {
	case "MEASUREMENT":
		return becoming{"chart", "", "Measurement", strings.TrimSpace(o.Series + " = " + plainValue(o.Value) + " " + o.Unit)}
	case "ALARM":
		switch {
		case strings.HasPrefix(o.Type, "c8y_LWM2M"): // the server's own, about the mapping
			return becoming{"s-failed", "bad", "Fails", o.Text}
		case o.Status == "CLEARED":
			return becoming{"alarm", "", "Clears", "alarms of type " + o.Type}
		}
		return becoming{"alarm", "", alarmInWords(o.Severity, o.Status), o.Text}
	case "EVENT":
		return becoming{"ops", "", "Event", o.Text}
	case "DECODER":
		return becoming{"out", "", "To decoder " + o.Decoder, words.Bytes(int64(len(o.Bytes)))}
	}
	return becoming{"devices", "", "Kept with the device", strings.Trim(o.Fragment+"."+o.Member, ".") + " = " + plainValue(o.Value)}
}
