package feed

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

const meter ids.Object = 7

// meterLife changes the records of one device, in a log whose reader keeps no rows from being trimmed.
type meterLife struct {
	*logNode
	created time.Time
}

func withMeter(t *testing.T, scenario func(*meterLife)) {
	runningLog(t, Retention{}, func(n *logNode) {
		n.addReader(acme, alarms, 1000*time.Hour)
		scenario(&meterLife{n, time.Now()})
	})
}

// write commits a batch, and returns a time shortly after it.
func (m *meterLife) write(fill func(*wire.Batch)) time.Time {
	var b wire.Batch
	fill(&b)
	m.pass(time.Second)
	m.check(m.shard0().Commit(m.ctx, &b))
	m.pass(time.Second)
	return time.Now()
}

func (m *meterLife) set(customer, firmware string) time.Time {
	r := endpoint.Registration{Name: "meter", Tenant: "acme", Created: m.created}
	r.Settings.Fragments = fmt.Sprintf(`{"dormouse_Attributes":{"customer":%q},"c8y_Firmware":{"version":%q}}`, customer, firmware)
	return m.write(func(b *wire.Batch) { b.Put(wire.ClassRegistration, wire.ObjectKey(meter), r.Append(nil)) })
}

func (m *meterLife) remove() {
	m.write(func(b *wire.Batch) { b.Delete(wire.ClassRegistration, wire.ObjectKey(meter)) })
}

// trimAndPrune lets the log drop all earlier rows, and waits for the next pass over the former facts.
func (m *meterLife) trimAndPrune() {
	m.logDeletions("acme", alarms, "floor")
	m.pass(time.Hour + pruneRest + 3*trimEvery)
}

// wantOwners compares the customers who would now get the update of an item from each of the times. A dash stands for nobody.
func (m *meterLife) wantOwners(want string, times ...time.Time) {
	m.t.Helper()
	var got []string
	for _, at := range times {
		update := Message{Kind: alarms, Action: changelog.Updated, Device: meter, Endpoint: "meter", ItemTime: at, Data: []byte(`{"id":"1"}`)}
		update.Cursor.Number = changelog.NumberAt(time.Now())
		owners := ""
		for _, customer := range []string{"A", "B", "C"} {
			selector := NewSelector(Choice{Selection: "attr.customer:" + customer}, nil, nil)
			selected, err := m.Select(m.ctx, "acme", &selector, Filter{}, []Message{update})
			m.check(err)
			owners += strings.Repeat(customer, len(selected))
		}
		got = append(got, max(owners, "-"))
	}
	if strings.Join(got, " ") != want {
		m.t.Errorf("the updates go to %q, want %q", got, want)
	}
}

// wantVersions compares the number of the device's stored former facts.
func (m *meterLife) wantVersions(want int) {
	m.t.Helper()
	got := 0
	m.check(m.local("acme", 0).EachFormer(meter, 0, func(uint64, []byte) bool { got++; return true }))
	if got != want {
		m.t.Errorf("%d former facts are stored, want %d", got, want)
	}
}

func TestAnItemKeepsItsCustomerWhenTheLogHasDroppedTheHandover(t *testing.T) {
	withMeter(t, func(m *meterLife) {
		ofA := m.set("A", "1")
		m.trimAndPrune()
		m.wantOwners("A", ofA)
		ofB := m.set("B", "1")
		for i := range 2 * maxOldVersions {
			m.set("B", fmt.Sprint(i+2))
		}
		m.wantVersions(1 + 2*maxOldVersions)
		m.trimAndPrune()
		m.wantOwners("A B", ofA, ofB)
		m.wantVersions(1)
	})
}

func TestAnItemOfAForgottenCustomerGoesToNobody(t *testing.T) {
	withMeter(t, func(m *meterLife) {
		first := m.set("A", "1")
		second := m.set("B", "1")
		var later []time.Time
		for i := range maxOldVersions + 1 {
			later = append(later, m.set([]string{"C", "A"}[i%2], "1"))
		}
		m.wantOwners("A B C A", first, second, later[0], later[1])
		m.trimAndPrune()
		m.wantOwners("- - C A", first, second, later[0], later[1])
		m.set("B", "1")
		m.trimAndPrune()
		m.wantOwners("- - - A", first, second, later[0], later[1])
		m.wantVersions(maxOldVersions + 1)
	})
}

func TestAnErasureForgetsTheCustomersOfTheErasedTime(t *testing.T) {
	withMeter(t, func(m *meterLife) {
		ofA := m.set("A", "1")
		ofB := m.set("B", "1")
		cutoff := history.Cutoff{Endpoint: "meter", Until: ofB, Erased: ofB}
		m.write(func(b *wire.Batch) { b.Put(wire.ClassCutoff, history.CutoffKey("acme", meter), cutoff.Append(nil)) })
		ofC := m.set("C", "1")
		m.trimAndPrune()
		m.wantOwners("- B C", ofA, ofB, ofC)
	})
}

func TestFormerFactsEndWithTheirDevice(t *testing.T) {
	for _, isAddedAgain := range []bool{false, true} {
		withMeter(t, func(m *meterLife) {
			m.set("A", "1")
			m.set("B", "1")
			m.trimAndPrune()
			m.remove()
			if isAddedAgain {
				m.created = time.Now()
				m.set("C", "1")
			}
			m.wantVersions(2)
			m.trimAndPrune()
			m.wantVersions(0)
		})
	}
}

func TestAFormerReaderGetsOnlyTheStateOfAnItem(t *testing.T) {
	for _, c := range []struct {
		kind       changelog.Kinds
		data, want string
	}{
		{alarms, `{"id":"1","source":{"id":"7","name":"Smith"},"type":"r","text":"at 31","status":"CLEARED","dormouse_Rule":{"value":31}}`,
			`{"id":"1","type":"r","status":"CLEARED","text":"r","source":{"id":"7"}}`},
		{changelog.Operations, `{"id":"1","deviceId":"7","deviceName":"Smith","status":"SUCCESSFUL","c8y_Command":{"text":"read /3","result":"31"},"dormouse_Results":[31]}`,
			`{"id":"1","deviceId":"7","status":"SUCCESSFUL","c8y_Command":{"text":"read /3"}}`},
	} {
		m := Message{Kind: c.kind, Device: meter, Data: []byte(c.data)}
		if got := string(m.forFormerReader().Data); got != c.want {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}
