package endpoint

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"dormouse/actors/history"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/internal/domain/devicetype"
)

// reporter is a registered device whose tenant has mapped objects 3 and 40000. Its messages are
// written as "/40000/0/1=21.5@-60 …", with a time in seconds from the start of the test.
type reporter struct {
	*world
	start time.Time
	mid   int
}

const (
	heatSeries = `"measurement":{"type":"heat","series":"heat.T"}`
	hotAlarm   = `"alarm":{"severity":"MAJOR","type":"hot","status":"ACTIVE","text":"Hot","when":{"type":"number","rule":"greater","value":30}}`
	doorEvent  = `"event":{"type":"door","text":"Door"}`
)

func newReporter(t *testing.T, mappings string) *reporter {
	r := &reporter{world: newWorld(t)}
	r.start = r.now
	r.define(mappings)
	r.register(`</3/0>,</6/0>,</40000/0>,</40000/1>`)
	return r
}

// define maps object 40000: 1 to 3 are floats, 4 is a list of them. Error codes raise "errors".
func (r *reporter) define(mappings string) {
	o := &model.Object{ID: 40000, Version: lwm2m.V1_0, Multiple: true}
	for id := uint16(1); id <= 4; id++ {
		o.Resources = append(o.Resources, model.Resource{ID: id, Operations: model.Read, Type: lwm2m.KindFloat, Multiple: id == 4})
	}
	o.Resources = append(o.Resources, model.Resource{ID: devicetype.SensorUnits, Operations: model.Read, Type: lwm2m.KindString})
	m, err := devicetype.ParseMappings([]byte(mappings), o)
	if err != nil {
		r.t.Fatal(err)
	}
	errors, _ := devicetype.ParseMappings([]byte(`{"11":{"alarm":{"severity":"MAJOR","type":"errors","status":"ACTIVE","text":"E","when":{"type":"number","rule":"equalsNot","value":0}}}}`), nil)
	set := devicetype.NewSet(&devicetype.Uploads{Objects: []*model.Object{o}, Mappings: map[devicetype.Key]devicetype.Mappings{devicetype.KeyOf(o): m, {Object: 3, Version: lwm2m.V1_1}: errors}}, nil)
	r.advance(time.Second)
	changed := r.now
	r.env.Protocols = func(string) *devicetype.Set { return set }
	r.env.ProtocolsChanged = func(time.Time) time.Time { return changed }
}

func (r *reporter) message(format string, args ...any) {
	r.advance(100 * time.Millisecond)
	r.mid++
	r.receive(r.peer, strings.Replace(fmt.Sprintf(format, args...), "mid=#", "mid="+strconv.Itoa(r.mid), 1))
}

func (r *reporter) register(links string) {
	r.message(`CON POST mid=# token=a1 path=rd query=ep=urn:dev:1&lt=60000&lwm2m=1.1 payload=</>;ct=110,%s`, links)
}

func (r *reporter) command(name, input string) {
	r.run(r.t, &datadriven.TestData{Cmd: name, Input: input})
}

// pack makes SenML. The time in a resource such as 5518 counts from the start too.
func (r *reporter) pack(values string) string {
	records := []string{}
	for word := range strings.FieldsSeq(values) {
		path, rest, _ := strings.Cut(word, "=")
		value, at, timed := strings.Cut(rest, "@")
		seconds := func(text string) string {
			n, _ := strconv.ParseInt(text, 10, 64)
			return strconv.FormatInt(r.start.Unix()+n, 10)
		}
		if p, _ := lwm2m.ParsePath(path); devicetype.IsTimestamp(p) && value != "0" {
			value = seconds(value)
		}
		record := `{"n":"` + path + `","v":` + value
		if timed {
			record += `,"t":` + seconds(at)
		}
		records = append(records, record+"}")
	}
	return "[" + strings.Join(records, ",") + "]"
}

func (r *reporter) send(values string) {
	r.message(`CON POST mid=# token=a2 path=dp ct=110 payload=%s`, r.pack(values))
}

// answer runs a command, and answers its request.
func (r *reporter) answer(command, values string) {
	r.command("submit", command)
	r.message(`ACK 2.05 mid=$ token=$ ct=110 payload=%s`, r.pack(values))
}

// notify sends a notification; that with number 1 answers the Observe.
func (r *reporter) notify(sequence int, values string) {
	if sequence == 1 {
		r.message(`ACK 2.05 mid=$ token=$ observe=1 ct=110 payload=%s`, r.pack(values))
		return
	}
	r.message(`CON 2.05 mid=# token=$obs observe=%d ct=110 payload=%s`, sequence, r.pack(values))
}

// want compares what is stored of one kind: "series", "events", "alarms" that are open,
// "fragments", or the last value at a path.
func (r *reporter) want(kind, want string) {
	r.t.Helper()
	if got := strings.Join(r.stored(kind), " "); got != want {
		r.t.Errorf("%s: %s, want %s", kind, got, want)
	}
}

func (r *reporter) stored(kind string) (list []string) {
	p := history.Place{State: r.store, Shard: r.shard.ID, Device: r.e.id.Object()}
	from, to := int64(0), r.now.AddDate(0, 0, 1).UnixMilli()
	withPath := func(type_ string, other []byte) string {
		var members struct{ ResourcePath string }
		_ = json.Unmarshal(other, &members) // there may be none
		return type_ + members.ResourcePath
	}
	switch kind {
	case "series":
		shapes, _ := p.Shapes()
		for m := range p.Points(from, to, false, nil) {
			list = append(list, shapes[m.Shape-1].Series[0].Name+"="+m.Values[0].String())
		}
	case "events":
		for report := range p.Reports(from, to, false) {
			if report.Event != nil {
				list = append(list, withPath(report.Event.Type, report.Event.Other))
			}
		}
	case "alarms":
		alarms, _ := p.Alarms()
		for _, a := range alarms {
			list = append(list, fmt.Sprintf("%s*%d", withPath(a.Type, a.Other), a.Count))
		}
	case "fragments":
		list = append(list, r.e.reg().Settings.Fragments)
	default:
		path, _ := lwm2m.ParsePath(kind)
		v, _ := r.e.lastValue(path)
		list = append(list, v.String())
	}
	return list
}

func (r *reporter) trustClock() { r.command("fragments", `{"enableResourceLevelTimestamp":true}`) }
