package endpoint

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
)

// reloaded returns an endpoint as it wakes next, with its template or without.
func reloaded(t testing.TB, e *Endpoint, withTemplate bool) *Endpoint {
	if e.shard.Template = nil; withTemplate {
		template := e.Template()
		e.shard.Template = func(ids.Endpoint) uint64 { return template }
	}
	woken, err := LoadFrom(e.shard, e.id)
	if err != nil {
		t.Fatal(err)
	}
	return woken
}

func TestSendFromSleepReadsOnlyTheContact(t *testing.T) {
	m := newMeter(t, `"measurement":{"type":"t","series":"a.b","unitFromDevice":true}`)
	m.env.Level = func() format.Level { return format.Third }
	send := func(pack string) {
		m.e = reloaded(t, m.e, true)
		m.store.reads = 0
		m.receive(m.post("dp", lwm2m.FormatSenMLJSON, []byte(pack)))
	}
	send(`[{"n":"/3303/0/5700","v":1},{"n":"/3303/0/5701","vs":"Cel"}]`)
	for _, pack := range []string{`[{"n":"/3303/0/5700","v":2}]`, `[{"n":"/3303/0/5700","v":3},{"n":"/3303/0/5601","v":1}]`, `[{"n":"/3303/0/5700","v":4}]`} {
		if send(pack); m.store.reads != 0 {
			t.Errorf("%s: %d reads", pack, m.store.reads)
		}
	}
	if got := m.answers(); got != strings.Repeat("2.04 ", 4) || m.e.at.Values != 3 {
		t.Errorf("answers %s, and %d last values", got, m.e.at.Values)
	}
}

func TestTenantOfASleeperIsRemembered(t *testing.T) {
	m := newMeter(t, `"measurement":{"type":"t","series":"a.b"}`)
	m.e.reg().Tenant = "acme"
	for _, withTemplate := range []bool{true, false} {
		shard := reloaded(t, m.e, withTemplate).shard
		m.store.reads = 0
		if tenant, found := shard.RememberedTenant(m.e.id); found != withTemplate || found && tenant != "acme" || m.store.reads != 0 {
			t.Errorf("with a template %v: %q, %v after %d reads", withTemplate, tenant, found, m.store.reads)
		}
	}
}

// Two endpoints get the same events and sleep at the same times. Only one wakes with a template.
func TestTemplatesChangeNothing(t *testing.T) {
	const mappings = `{"1":{` + heatSeries + `,` + hotAlarm + `},"2":{` + doorEvent + `,"customActions":["device:updateManufacturer"]},"4":{"measurement":{"type":"l","series":"l.L"}}}`
	paths := []string{"/40000/0/1", "/40000/1/1", "/40000/0/2", "/40000/0/3", "/40000/0/4/0", "/40000/0/4/1", "/40000/0/9", "/3/0/11/0", "/3/0/11/1", "/3/0/9", "/6/0/0", "/6/0/1"}
	fragments := []string{`{"enableResourceLevelTimestamp":true}`, `{"enableResourceLevelTimestamp":false}`, `{"disableInternalObjectInstanceActions":true}`,
		`{"disableInternalObjectInstanceActions":null}`, `{"c8y_Position":null}`, `{"c8y_GenericUI_retainOldValuesIfError":false}`}
	spared, seeds := 0, uint64(150)
	if testing.Short() {
		seeds = 50
	}
	for seed := range seeds {
		level := []format.Level{format.Second, format.Third}[seed%2]
		with, without := newReporter(t, level, mappings), newReporter(t, level, mappings)
		random := rand.New(rand.NewPCG(seed, 0))
		for step := range 40 {
			var values string
			for range 1 + random.IntN(3) {
				if values += fmt.Sprint(" ", paths[random.IntN(len(paths))], "=", 20*random.IntN(3)); random.IntN(8) == 0 {
					values += fmt.Sprint("@", random.IntN(9)-4)
				}
			}
			choice, fragment, sleeps := random.IntN(12), fragments[random.IntN(len(fragments))], random.IntN(4) > 0
			for _, r := range []*reporter{with, without} {
				switch choice {
				case 0:
					r.command("fragments", fragment)
				case 1:
					r.answer("read /40000/0", "/40000/0/4/1=5")
				case 2:
					r.command("submit", "read /40000/0")
					r.message(`ACK 4.04 mid=$ token=$`)
				case 3:
					r.register(`</3/0>,</6/0>,</40000/1>` + strings.Repeat(",</40000/0>", step%2))
				default:
					r.send(values)
				}
				if r.e.whole == nil && r.e.values == nil {
					spared++
				}
				if sleeps && !r.e.Busy() {
					r.e = reloaded(t, r.e, r == with)
				}
			}
			if !reflect.DeepEqual(with.store.Records(), without.store.Records()) || with.out.String() != without.out.String() {
				t.Fatalf("seed %d, step %d (%d,%s):\n%s\nwithout templates:\n%s", seed, step, choice, values, &with.out, &without.out)
			}
		}
	}
	if spared < 500*int(seeds)/150 {
		t.Errorf("only %d messages needed no more than the template", spared)
	}
}

func TestTemplatesAreSharedAndBounded(t *testing.T) {
	var all templates
	add := func(n int) uint64 { return all.add((&Registration{Tenant: fmt.Sprint(n)}).Append(nil), nil) }
	common, rare := add(0), add(1)
	for n := range 10_000 {
		if add(2 + n); add(0) != common {
			t.Fatal("equal devices have different templates")
		}
	}
	if held := len(all.young) + len(all.old); all.find(common) == nil || all.find(rare) != nil || held > 2*maxTemplateBytes/1024 {
		t.Errorf("%d templates, the common one %v, the rare one %v", held, all.find(common), all.find(rare))
	}
	if id := all.add((&Registration{}).Append(nil), slices.Repeat([]resource{{}}, 1000)); id != 0 {
		t.Error("a large template is kept")
	}
}
