package endpoint

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/decoding"
	"dormouse/actors/history"
	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/decoder"
)

// editedMeter has payloads that all decode to the same measurement, which a user then changes.
type editedMeter struct {
	*meter
	at      time.Time
	isTimed bool // the time comes from the payload's content
}

func (m *editedMeter) resultOf(p decoder.Payload, fields string) *decoder.Result {
	output := `{"type":"W"}`
	if m.isTimed {
		output = `{"type":"W","time":"at"}`
		fields += fmt.Sprintf(`,"at":%d`, m.at.UnixMilli())
	}
	o, err := decoder.ParseOutput([]byte(output))
	m.expectNoError(err)
	r, _, err := o.Script(p, []byte(`{"data":{`+fields+`}}`))
	m.expectNoError(err)
	return r
}

func (m *editedMeter) send(fields string) {
	m.receive(m.post("dp", lwm2m.FormatSenMLCBOR, m.pack(1, m.now, time.Second)))
	at, err := decoding.ParsePlace(m.store.classes[wire.ClassDecoding][0].Key)
	m.expectNoError(err)
	p := decoder.Payload{ID: at.ID, Decoder: "d", Path: temperaturePath, At: at.Due}
	result := m.resultOf(p, fields)
	m.at = result.Measurements[0].At
	m.handle(&DecodedInside{At: at, Result: result, Keep: true, Reply: m.expectNoError})
}

// expectAfterDecoding decodes all payloads again, twice, and compares the stored measurements after each run.
func (m *editedMeter) expectAfterDecoding(fields, want string) {
	m.t.Helper()
	for run := range 2 {
		for _, record := range slices.Clone(m.store.classes[wire.ClassPayload]) {
			k, err := decoder.ParseKept(record.Key, record.Value)
			m.expectNoError(err)
			m.handle(&DecodedAgain{Key: record.Key, Result: m.resultOf(k.Payload, fields), Reply: m.expectNoError})
		}
		if got := m.storedValues(); got != want {
			m.t.Errorf("run %d with %s has left %q, want %q", run, fields, got, want)
		}
	}
}

// storedValues lists the values at m.at by the names of their series. Those of one series are in the stored order.
func (m *editedMeter) storedValues() string {
	tenant, _, err := history.TenantOf(m.store, 0, "")
	m.expectNoError(err)
	place := history.Place{State: m.store, Tenant: tenant, Device: m.e.id.Object()}
	shapes, err := place.ShapeTable()
	m.expectNoError(err)
	values := map[string][]string{}
	for p, err := range place.Points(m.at.UnixMilli(), m.at.UnixMilli()+1, false, nil) {
		m.expectNoError(err)
		shape, err := shapes.Of(&p.Row)
		m.expectNoError(err)
		for i, s := range shape.Series {
			values[s.Name] = append(values[s.Name], p.Values[i].String())
		}
	}
	return strings.TrimPrefix(fmt.Sprint(values), "map")
}

func TestDecodingAgainRespectsWhatAUserHasChanged(t *testing.T) {
	type edit func(r *history.Recorder, use []history.Measurement, b *wire.Batch) error
	post := func(r *history.Recorder, use []history.Measurement, b *wire.Batch) error {
		_, err := r.MeasureEvery(use, b)
		return err
	}
	remove := func(r *history.Recorder, use []history.Measurement, b *wire.Batch) error {
		ms := use[0].Time.UnixMilli()
		_, err := r.Remove(ms, ms+1, func(*series.Point, *series.Shape) bool { return true }, b)
		return err
	}
	replace := func(r *history.Recorder, use []history.Measurement, b *wire.Batch) error {
		_, err := r.Import(use, history.Replace, b)
		return err
	}
	for name, c := range map[string]struct {
		edits []edit
		use   string
		last  string // what is left after the script has stopped returning the field use
	}{
		"replaced by an import":   {[]edit{replace}, "91", "[bat:[80] use:[91]]"},
		"deleted and posted anew": {[]edit{remove, post}, "91", "[bat:[80] use:[91]]"},
		"deleted":                 {[]edit{remove}, "9000", "[bat:[80]]"},
		"overridden":              {[]edit{post}, "9000 91", "[bat:[80] use:[91]]"},
		"replaced, then deleted":  {[]edit{replace, remove}, "9000", "[bat:[80]]"},
	} {
		for payloads, kind := range []string{"without a time", "with a time", "in two payloads"} {
			t.Run(name+", "+kind, func(t *testing.T) {
				m := &editedMeter{meter: newScriptedMeter(t), isTimed: payloads > 0}
				m.at = m.now.Add(-time.Hour)
				for range max(1, payloads) {
					m.send(`"use":9000,"bat":80`)
				}
				shape := series.Shape{Type: "W", Series: []series.Series{{Fragment: "W", Name: "use"}}}
				use := []history.Measurement{{Shape: shape, Time: m.at, Values: []series.Number{series.Int(91)}}}
				for _, change := range c.edits {
					m.handle(&Record{Exclusive: true, Reply: m.expectNoError, Do: func(_ time.Time, r *history.Recorder, b *wire.Batch) error {
						return change(r, use, b)
					}})
				}
				m.expectAfterDecoding(`"use":9000,"bat":80`, "[bat:[80] use:["+c.use+"]]")
				m.expectAfterDecoding(`"use":9000,"bat":80,"temp":5`, "[bat:[80] temp:[5] use:["+c.use+"]]")
				m.expectAfterDecoding(`"use":9000,"bat":80,"temp":6`, "[bat:[80] temp:[6] use:["+c.use+"]]")
				m.expectAfterDecoding(`"use":9000,"bat":80`, "[bat:[80] use:["+c.use+"]]")
				m.expectAfterDecoding(`"bat":80`, c.last)
			})
		}
	}
}
