package feed

import (
	"strings"
	"testing"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

func TestDataThatHasWaitedGoesToTheCustomerOfItsArrival(t *testing.T) {
	withMeter(t, func(m *meterLife) {
		ofA := m.set("A", "1")
		m.set("B", "1")
		key := series.Key{Device: meter, Time: ofA.UnixMilli()}
		logEvent := func(s *changelog.Subject, b *wire.Batch) {
			event := series.Event{Report: series.Report{Type: "t", Text: "T", Created: ofA, Updated: ofA, Other: []byte(`{"leak":1}`)}}
			s.LogEvent(b, changelog.Created, key, &event)
		}
		logDeletion := func(s *changelog.Subject, b *wire.Batch) { s.LogMeasurementDeletion(b, key, "t") }
		for name, c := range map[string]struct {
			arrival  time.Time
			log      func(*changelog.Subject, *wire.Batch)
			customer string
			parts    []string
		}{
			"an event that has waited":       {ofA, logEvent, "A", []string{`"leak":1`, `"name":"meter"`}},
			"an old event that is announced": {time.Time{}, logEvent, "B", []string{`"leak":1`, `"name":"present name"`}},
			"a deleted measurement":          {time.Time{}, logDeletion, "A", []string{key.ID()}},
		} {
			subject := changelog.Subject{
				Log: &changelog.Writer{KeepsFormerFacts: func() bool { return true }}, Tenant: "acme", Device: meter, Endpoint: "meter",
				Time: time.Now(), Arrival: c.arrival, Name: func() string { return "present name" },
			}
			subject.Log.Want("acme", changelog.AllKinds)
			var b wire.Batch
			c.log(&subject, &b)
			message := Message{Cursor: changelog.Cursor{Number: changelog.NumberAt(time.Now())}}
			m.check(changelog.EachAppended(&b, func(tenant string, change changelog.Change) {
				change.IsDated = true
				new(Renderer).Render(&message, tenant, &change)
			}))
			for _, customer := range []string{"A", "B"} {
				selector := NewSelector(Choice{Selection: "attr.customer:" + customer, Attributes: []string{"customer"}}, nil, nil)
				selected, err := m.Select(m.ctx, "acme", &selector, Filter{}, []Message{message})
				m.check(err)
				if (len(selected) == 1) != (customer == c.customer) {
					t.Errorf("%s: %s gets %d messages", name, customer, len(selected))
				}
				for _, part := range append(c.parts, `"customer":"`+customer+`"`) {
					if len(selected) == 1 && !strings.Contains(string(selected[0].Data), part) {
						t.Errorf("%s: %s lacks %s", name, selected[0].Data, part)
					}
				}
			}
		}
	})
}
