package endpoint

import (
	"fmt"
	"strings"
	"time"

	"github.com/cockroachdb/datadriven"

	"dormouse/actors/history"
	"dormouse/codec/model"
	"dormouse/internal/domain/devicetype"
)

// protocols puts device protocols into force: a line is an object, a blank and its
// mappings, as the API takes them.
func (w *world) protocols(d *datadriven.TestData) {
	uploads := devicetype.Uploads{Mappings: map[devicetype.Key]devicetype.Mappings{}}
	for _, line := range strings.Split(strings.TrimSpace(d.Input), "\n") {
		id, mappings, _ := strings.Cut(line, " ")
		for _, o := range model.Core().Objects() {
			if o.Name != id {
				continue
			}
			m, err := devicetype.ParseMappings([]byte(mappings), o)
			if err != nil {
				w.t.Fatalf("%s: %v", d.Pos, err)
			}
			uploads.Objects = append(uploads.Objects, o)
			uploads.Mappings[devicetype.KeyOf(o)] = m
		}
	}
	set := devicetype.NewSet(nil, &uploads)
	w.env.Protocols = func(string) *devicetype.Set { return set }
	changed := w.now
	w.env.ProtocolsChanged = func(time.Time) time.Time { return changed }
	w.printf("%d objects", len(uploads.Objects))
}

// showTelemetry prints what the device has reported.
func (w *world) showTelemetry() {
	w.start()
	p := history.Place{State: w.store, Shard: w.shard.ID, Device: w.e.id.Object()}
	shapes, err := p.Shapes()
	if err != nil {
		w.t.Fatal(err)
	}
	from, to := w.now.AddDate(0, 0, -30).UnixMilli(), w.now.AddDate(0, 0, 30).UnixMilli()
	at := func(ms int64) string {
		return time.UnixMilli(ms).UTC().Format("01-02T15:04:05")
	}
	for m, err := range p.Points(from, to, false, nil) {
		if err != nil {
			w.t.Fatal(err)
		}
		var values []string
		for i, s := range shapes[m.Shape-1].Series {
			values = append(values, strings.TrimSpace(s.Fragment+"."+s.Name+"="+m.Values[i].String()+" "+s.Unit))
		}
		device := ""
		if m.Device != 0 {
			device = " device " + at(m.Device)
		}
		w.printf("%s", strings.TrimSpace(fmt.Sprintf("measurement %s %s %s%s %s", at(m.Time), shapes[m.Shape-1].Type, strings.Join(values, ", "), device, shapes[m.Shape-1].Other)))
	}
	alarms, err := p.Alarms()
	if err != nil {
		w.t.Fatal(err)
	}
	for _, a := range alarms {
		w.printf("alarm %s %s %s %s count=%d %q", at(a.Time), a.Severity, a.Status, a.Type, a.Count, a.Text)
	}
	for r, err := range p.Reports(from, to, false) {
		switch {
		case err != nil:
			w.t.Fatal(err)
		case r.Event != nil:
			w.printf("event %s %s %q %s", at(r.Key.Time), r.Event.Type, r.Event.Text, r.Event.Other)
		case r.Alarm != nil:
			w.printf("alarm %s %s %s %s count=%d", at(r.Key.Time), r.Alarm.Severity, r.Alarm.Status, r.Alarm.Type, r.Alarm.Count)
		}
	}
}
