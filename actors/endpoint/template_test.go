package endpoint

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/contactcache"
	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/suite"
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

func newPool(t testing.TB) *contactcache.Pool {
	pool, err := contactcache.NewPool(1 << 20)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(pool.Close)
	return pool
}

// useCache gives a shard a cache, as the shell does.
func useCache(pool *contactcache.Pool, s *Shard) *contactcache.Cache {
	cache := contactcache.New(pool, s.Env.State, s.ID)
	s.Contact, s.Template, s.Data().CachedAlarm, s.ScanValues = cache.Get, cache.Template, cache.Alarm, cache.ScanValues
	s.BorrowContact, s.SessionSecret = cache.Borrow, cache.BorrowSecret
	s.TemplateMissed = func() {
		if cache.ShouldReadAhead() {
			cache.ReadAhead()
		}
		cache.ReadTemplatesAhead(s.ScanTemplates)
	}
	return cache
}

// renewCache gives a world with a pool the cache of a new leader that has read ahead for another device.
func (w *world) renewCache() {
	if w.cache != nil {
		w.cache.Close()
	}
	if w.pool != nil {
		w.cache = useCache(w.pool, w.shard)
		_, _, _ = w.cache.Get(0)
		w.shard.TemplateMissed()
	}
}

// sleep loads the endpoint again, perhaps with a new cache.
func (w *world) sleep(newLeader bool) {
	if newLeader {
		w.renewCache()
	} else if w.cache != nil {
		w.cache.SetTemplate(w.e.id, w.e.Template())
	}
	var err error
	if w.e, err = LoadFrom(w.shard, w.e.id); err != nil {
		w.t.Fatal(err)
	}
}

func TestSendFromSleepReadsOnlyTheContact(t *testing.T) {
	m := newMeter(t, `"measurement":{"type":"t","series":"a.b","unitFromDevice":true}`)
	send := func(pack string) {
		m.e = reloaded(t, m.e, true)
		m.store.reads = 0
		m.receive(m.post("dp", lwm2m.FormatSenMLJSON, []byte(pack)))
	}
	send(`[{"n":"/3303/0/5700","v":1},{"n":"/3303/0/5701","vs":"Cel"}]`)
	for _, pack := range []string{`[{"n":"/3303/0/5700","v":2}]`, `[{"n":"/3303/0/5700","v":3},{"n":"/3303/0/5601","v":1}]`, `[{"n":"/3303/0/5700","v":4}]`} {
		send(pack)
		if want := strings.Count(pack, "5601"); m.store.reads != want { // the registration stores the unit of a new resource
			t.Errorf("%s: %d reads, want %d", pack, m.store.reads, want)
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

// Two endpoints get the same events and sleep at the same times. Only one has a cache, with its
// template and its alarms.
func TestTemplatesChangeNothing(t *testing.T) {
	suite.Integration(t)
	const mappings = `{"1":{` + heatSeries + `,` + hotAlarm + `},"2":{` + doorEvent + `,"customActions":["device:updateManufacturer"]},"4":{"measurement":{"type":"l","series":"l.L"}}}`
	paths := []string{"/40000/0/1", "/40000/1/1", "/40000/0/2", "/40000/0/3", "/40000/0/4/0", "/40000/0/4/1", "/40000/0/9", "/3/0/11/0", "/3/0/11/1", "/3/0/9", "/6/0/0", "/6/0/1"}
	fragments := []string{`{"enableResourceLevelTimestamp":true}`, `{"enableResourceLevelTimestamp":false}`, `{"disableInternalObjectInstanceActions":true}`,
		`{"disableInternalObjectInstanceActions":null}`, `{"c8y_Position":null}`, `{"c8y_GenericUI_retainOldValuesIfError":false}`,
		`{"c8y_RequiredAvailability":{"responseInterval":-5}}`, `{"c8y_RequiredAvailability":null}`, `{"awakeTimeRegistrationParameter":70000}`}
	redefined := []string{mappings, mappings, `{"1":{` + heatSeries + `}}`, `{"1":{` + hotAlarm + `,"autoObserve":true}}`}
	spared, seeds := 0, uint64(150)
	if testing.Short() {
		seeds = 30
	}
	for seed := range seeds {
		with, without := newReporter(t, mappings), newReporter(t, mappings)
		if seed%3 == 0 {
			with.shard.Log.Want("", changelog.Measurements|changelog.Alarms)
			without.shard.Log.Want("", changelog.Measurements|changelog.Alarms)
		}
		with.pool = newPool(t)
		with.renewCache()
		random := rand.New(rand.NewPCG(seed, 0))
		for step := range 60 {
			var values string
			for range 1 + random.IntN(3) {
				if values += fmt.Sprint(" ", paths[random.IntN(len(paths))], "=", 20*random.IntN(3)); random.IntN(8) == 0 {
					values += fmt.Sprint("@", random.IntN(9)-4)
				}
			}
			choice, fragment, sleeps := random.IntN(24), fragments[random.IntN(len(fragments))], random.IntN(4) > 0
			newLeader := random.IntN(4) == 0
			for _, r := range []*reporter{with, without} {
				switch choice {
				case 0, 4:
					r.command("fragments", fragment)
				case 1:
					r.answer("read /40000/0", "/40000/0/4/1=5")
				case 2:
					r.command("submit", "read /40000/0")
					r.message(`ACK 4.04 mid=$ token=$`)
				case 3:
					r.register(`</3/0>,</6/0>,</40000/1>` + strings.Repeat(",</40000/0>", step%2))
				case 5, 6:
					r.define(redefined[step%len(redefined)])
				case 7:
					defaults, _ := NewDefaults(storedFragments(fmt.Sprintf(`{"awakeTimeRegistrationParameter":%d}`, 60_000+step)))
					r.env.Defaults = func(string) *Defaults { return defaults }
					r.define(mappings)
					r.send(values) // the default counts from this check-in at the latest
				case 8:
					r.handle(&Record{Reply: func(error) {}, Do: func(_ time.Time, recorder *history.Recorder, b *wire.Batch) error {
						_, err := recorder.Change("hot", func(a *series.Alarm) { a.Status = []series.Status{series.Acknowledged, series.Cleared}[step%2] }, b)
						return err
					}})
				case 9:
					r.message(`CON POST mid=# token=a3 path=rd/$loc`)
				default:
					r.send(values)
				}
				if r.e.task != nil { // an observation or its end
					r.message(`ACK 2.05 mid=$ token=$ observe=1 ct=110 payload=[{"n":"/40000/0/1","v":35}]`)
				}
				if r == with && r.e.whole == nil && r.e.values == nil {
					spared++
				}
				if sleeps && !r.e.Busy() {
					r.sleep(newLeader)
				}
			}
			if !reflect.DeepEqual(with.store.Records(), without.store.Records()) || with.out.String() != without.out.String() || !reflect.DeepEqual(with.logged, without.logged) {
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
	add := func(n int) uint64 { return all.add((&Registration{Tenant: fmt.Sprint(n)}).Append(nil), false, nil) }
	common, rare := add(0), add(1)
	for n := range 10_000 {
		if add(2 + n); add(0) != common {
			t.Fatal("equal devices have different templates")
		}
	}
	if held := len(all.young) + len(all.old); all.find(common) == nil || all.find(rare) != nil || held > 2*maxTemplateBytes/1024 {
		t.Errorf("%d templates, the common one %v, the rare one %v", held, all.find(common), all.find(rare))
	}
	if id := all.add((&Registration{}).Append(nil), false, slices.Repeat([]resource{{}}, 1000)); id != 0 {
		t.Error("a large template is kept")
	}
}
