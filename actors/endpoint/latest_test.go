package endpoint

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/wire"
	"dormouse/internal/domain/devicetype"
)

// latestOfHot returns the newest value of the alarm "hot" as a message writes it, and the alarm's count.
func (r *reporter) latestOfHot() (shown string) {
	r.handle(&Record{Reply: func(error) {}, Do: func(_ time.Time, rec *history.Recorder, _ *wire.Batch) error {
		var other struct {
			Latest *struct {
				Path  string
				Value any
				Time  time.Time
			} `json:"dormouse_Latest"`
		}
		a, err := rec.Alarm("hot")
		if err != nil || a == nil || json.Unmarshal(a.Other, &other) != nil {
			r.t.Fatalf("%+v, %v", a, err)
		}
		if l := other.Latest; l != nil {
			shown = fmt.Sprintf("%s=%v@%d", strings.TrimPrefix(l.Path, "/40000/"), l.Value, l.Time.Unix()-r.start.Unix())
		}
		shown += fmt.Sprint("*", a.Count)
		return nil
	}})
	return shown
}

func TestAlarmHasItsLatestValue(t *testing.T) {
	for sends, want := range map[string]string{
		" 0/1=31":                             "0/1=31@1*1",
		" 0/1=31| 0/1=35":                     "0/1=35@1*2",
		" 0/1=33@-10 0/1=31@-30 0/1=32@-20":   "0/1=33@-10*3",
		" 0/1=31@-30 1/1=32@-20":              "1/1=32@-20*2",
		" 0/1=31@-10| 0/1=35@-20":             "0/1=31@-10*1",
		" 0/1=5@-900| 0/1=31@-10| 0/1=31@-10": "0/1=31@-10*1",
		" 0/1=31@-10| 1/1=35@-20":             "0/1=31@-10*2",
		" 0/1=31@-20| 1/1=35@-10":             "1/1=35@-10*2",
		" 0/1=31| 1/1=5":                      "0/1=31@1*1",
		" 0/1=31@-30 0/1=5@-20 0/1=32@-10":    "0/1=32@-10*1",
	} {
		r := newReporter(t, `{"1":{`+hotAlarm+`}}`)
		for values := range strings.SplitSeq(sends, "|") {
			r.send(strings.ReplaceAll(values, " ", " /40000/"))
			r.command("restart", "")
		}
		if got := r.latestOfHot(); got != want {
			t.Errorf("%s: %s, want %s", sends, got, want)
		}
	}
}

func TestLatestValueHidesASecret(t *testing.T) {
	const always = `{"1":{"alarm":{"severity":"MAJOR","type":"hot","status":"ACTIVE","text":"Hot"}}}`
	r := newReporter(t, always)
	send := func(want string) {
		t.Helper()
		if r.send("/40000/0/1=31"); r.latestOfHot() != want {
			t.Errorf("%s, want %s", r.latestOfHot(), want)
		}
	}
	send("0/1=31@1*1")
	o := &model.Object{ID: 40000, Version: lwm2m.V1_0, Multiple: true, Resources: []model.Resource{{ID: 1, Name: "PIN", Operations: model.Read}}}
	m, _ := devicetype.ParseMappings([]byte(always), o)
	set := devicetype.NewSet(&devicetype.Uploads{Objects: []*model.Object{o}, Mappings: map[devicetype.Key]devicetype.Mappings{devicetype.KeyOf(o): m}}, nil)
	r.env.Protocols = func(string) *devicetype.Set { return set }
	send("0/1=" + model.Blanked + "@1*2")
}
