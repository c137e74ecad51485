package endpoint

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/actors/changelog"
	"dormouse/actors/history"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// ruled is a device under one alarm rule. Its hour 0 is the start of the test.
type ruled struct {
	*reporter
	rule  *alarmrule.Rule
	posts int
}

func parseRule(t testing.TB, members string, created time.Time) *alarmrule.Rule {
	t.Helper()
	d, err := alarmrule.Parse(storedFragments(`{"name":"r",` + members + `}`))
	if err != nil {
		t.Fatal(err)
	}
	return alarmrule.NewRule(d, created)
}

func newRuled(t *testing.T, members string) *ruled {
	r := &ruled{reporter: newReporter(t, `{}`)}
	r.setFragments(`{"c8y_RequiredAvailability":{"responseInterval":30000}}`)
	r.env.AlarmRules = func(time.Time, string) *alarmrule.Set {
		return alarmrule.NewSet(slices.DeleteFunc([]*alarmrule.Rule{r.rule}, func(r *alarmrule.Rule) bool { return r == nil })...)
	}
	r.setRule(members)
	return r
}

func (r *ruled) setRule(members string) {
	if r.rule = nil; members != "" {
		r.rule = parseRule(r.t, `"observe":false,`+members, r.start)
	}
}

func (r *ruled) sweep() {
	r.handle(&ReviewRules{Complete: true, FloodsKnown: r.now, Reply: func(error) {}})
}

func (r *ruled) hour(text string) time.Time {
	h, _ := strconv.ParseFloat(text, 64)
	return r.start.Add(time.Duration(h * float64(time.Hour)))
}

// values turns "9@1 /40000/1/1=5" into what reporter.pack takes. The clock moves on to the last time.
func (r *ruled) values(text string) (values string) {
	for word := range strings.FieldsSeq(text) {
		if word[0] != '/' {
			word = "/40000/0/1=" + word
		}
		if value, hour, timed := strings.Cut(word, "@"); timed {
			r.advance(max(0, r.hour(hour).Sub(r.now)))
			word = fmt.Sprint(value, "@", int(r.hour(hour).Sub(r.start).Seconds()))
		}
		values += " " + word
	}
	return values
}

// play runs one step of a case. One that is no verb is a Send.
func (r *ruled) play(step string) {
	r.shard.Log.Want("", changelog.Alarms)
	switch verb, rest, _ := strings.Cut(step, " "); verb {
	case "at":
		r.advance(r.hour(rest).Sub(r.now) + time.Second)
	case "read":
		r.answer("read /40000/0/1", r.values(rest))
	case "survey":
		r.answer("read /40000/0", r.values(rest))
	case "restart":
		r.e = nil
		r.world.start()
		r.handle(Tick{})
	case "down":
		from, to, _ := strings.Cut(rest, " ")
		r.shard.Served.Outages = Outages{{r.hour(from), r.hour(to)}}
	case "update":
		r.message(`CON POST mid=# token=a3 path=rd/$loc`)
	case "register":
		r.register(rest)
	case "object":
		r.setFragments(rest)
	case "refuse":
		r.command("submit", "read /40000/0/1")
		r.message(`ACK 5.00 mid=$ token=$`)
	case "ACKNOWLEDGED", "CLEARED":
		r.handle(&Record{Reply: func(error) {}, Do: func(_ time.Time, recorder *history.Recorder, b *wire.Batch) error {
			_, err := recorder.Change("dormouse_Rule_r", func(a *series.Alarm) { a.Status, _ = series.ParseStatus(verb) }, b)
			return err
		}})
	case "shelve":
		r.rule.Shelves = []alarmrule.Shelf{{Until: r.hour(rest)}}
		r.sweep()
	case "shelved-before":
		r.rule.Shelves = []alarmrule.Shelf{{Device: r.e.id.Object(), From: r.hour("-1"), Until: r.hour("1")}}
	case "flood":
		if r.rule.Flooded = map[string]time.Time{alarmrule.WholeScope: {}}; rest == "ends" {
			r.rule.Flooded[alarmrule.WholeScope] = r.now
		}
	case "rule":
		r.setRule(rest)
		r.sweep()
	case "sweep":
		r.sweep()
	case "leave":
		r.handle(&LeaveRules{Reply: func(error) {}})
	default:
		r.send(r.values(step))
	}
	r.posts, r.logged = r.posts+len(r.logged), nil
}

// alarms returns the cleared alarms of the rule and then the open ones, with their fragments.
func (r *ruled) alarms() (alarms []*series.Alarm, fragments []alarmrule.Fragment) {
	p := history.Place{State: r.store, Shard: r.shard.ID, Device: r.e.id.Object()}
	for report := range p.Reports(r.start.UnixMilli(), r.now.UnixMilli()+1, false) {
		alarms = append(alarms, report.Alarm)
	}
	open, _ := p.Alarms()
	alarms = slices.DeleteFunc(append(alarms, open...), func(a *series.Alarm) bool { return a == nil || !strings.HasPrefix(a.Type, alarmrule.TypePrefix) })
	for _, a := range alarms {
		var f map[string]alarmrule.Fragment
		if err := json.Unmarshal(a.Other, &f); err != nil || a.Count != 1 {
			r.t.Fatalf("%+v: %v", a, err)
		}
		fragments = append(fragments, f[alarmrule.FragmentName])
	}
	return alarms, fragments
}

// shown has "WARNING=31@2" for an open alarm, and "CRITICAL@0-1" with the worst severity for a cleared one.
func (r *ruled) shown() string {
	hour := func(t platform.Timestamp) string { return fmt.Sprint(math.Round(t.Sub(r.start).Hours()*10) / 10) }
	var list []string
	alarms, fragments := r.alarms()
	for i, a := range alarms {
		f, text := fragments[i], strings.TrimPrefix(a.Type, "dormouse_Rule_r")
		switch {
		case a.Status == series.Cleared && f.Cleared.IsZero():
			text += "by-hand"
		case a.Status == series.Cleared:
			text += f.Worst + "@" + hour(f.Raised) + "-" + hour(f.Cleared)
		case f.Value == nil:
			text += a.Severity.String() + "@" + hour(f.Raised)
		default:
			text += fmt.Sprint(a.Severity, "=", *f.Value, "@", hour(f.Raised))
		}
		if a.Status == series.Acknowledged {
			text += "(ack)"
		}
		list = append(list, text)
	}
	return cmp.Or(strings.Join(list, " "), "none")
}
