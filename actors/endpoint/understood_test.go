package endpoint

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/command"
	"dormouse/actors/operations"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/suite"
)

// responder is a device that answers each request at once. A request is written as in the
// scenarios: "GET path=3/0 accept=110". An answer is a code with its options, or "" for silence.
type responder struct {
	*reporter
	respond  func(request string) (answer string)
	requests []string
	times    []time.Time
}

func newResponder(t *testing.T, respond func(string) string) *responder {
	r := &responder{reporter: newReporter(t, `{}`), respond: respond}
	r.out.Reset()
	return r
}

// serve answers until the server asks no more, and returns what it has asked.
func (r *responder) serve() []string {
	first := len(r.requests)
	for r.out.Len() > 0 {
		said := r.out.String()
		r.out.Reset()
		for line := range strings.Lines(said) {
			request, isRequest := strings.CutPrefix(strings.TrimSpace(line), "send CON ")
			if !isRequest || strings.HasSuffix(request, "(again)") {
				continue
			}
			r.requests, r.times = append(r.requests, request), append(r.times, r.now)
			if code, rest, _ := strings.Cut(r.respond(request), " "); code != "" {
				r.message("%s", strings.TrimSpace("ACK "+code+" mid=$ token=$ "+rest))
			}
		}
	}
	return r.requests[first:]
}

func (r *responder) join(parameters, links string) []string {
	r.message(`CON POST mid=# token=a1 path=rd query=ep=urn:dev:1&lt=60000&%s payload=%s`, parameters, links)
	return r.serve()
}

// do runs a command. It returns the operation and its requests.
func (r *responder) do(text string) (*operations.Operation, []string) {
	r.command("submit", text)
	requests := r.serve()
	return r.lastOperation(), requests
}

func (r *responder) lastOperation() *operations.Operation {
	op, err := r.e.stored(r.ops[len(r.ops)-1])
	if err != nil {
		r.t.Fatal(err)
	}
	return op
}

func (r *responder) lastValues() string {
	var list []string
	_ = r.store.Scan(r.shard.ID, wire.ClassValue, nil, nil, false, func(key, value []byte) bool {
		p, _, _ := lwm2m.ParseStoredPath(key[8:])
		if v, _ := ParseLastValue(value); v.Value.Kind() != lwm2m.KindNone {
			list = append(list, p.String()+"="+v.Value.String())
		}
		return true
	})
	return strings.Join(list, " ")
}

// answerBy answers the requests that begin with a key, and others with 4.04.
func answerBy(answers map[string]string) func(string) string {
	return func(request string) string {
		for prefix, answer := range answers {
			if strings.HasPrefix(request+" ", prefix+" ") {
				return answer
			}
		}
		return "4.04"
	}
}

func TestObjectListFollowsCommands(t *testing.T) {
	const before = `</3/0>,</40000/0>;ver=1.0,</40001/4>;ver=2.1`
	const withOne = `</3/0>,</40000/0>;ver=1.0,</40000/1>,</40001/4>;ver=2.1`
	type answers = map[string]string
	for _, c := range []struct {
		command string
		answers answers
		status  operations.Status
		want    string
	}{
		{`create /40000 {"id":1,"1":5}`, answers{"POST": "2.01"}, operations.Successful, withOne},
		{`create /40000 {"1":5}`, answers{"POST": "2.01"}, operations.Successful, before},
		{`create /40000 {"1":5}`, answers{"POST": "2.01", "GET path=40000": "2.05 ct=40 payload=</40000>,</40000/0/1>,</40000/1>,</40000/1/1>"}, operations.Successful, withOne},
		{`create /40000 {"1":5}`, answers{"POST path=40000 ct=11542": "4.15", "POST path=40000 ct=110": "2.01"}, operations.Successful, withOne},
		{`create /40000 {"1":5}`, answers{"POST path=40000 ct=11542 payload=hex:c40140a00000": "5.01", "POST path=40000 ct=11542 payload=hex:0601c40140a00000": "2.01"}, operations.Successful, withOne},
		{`create /40000 {"id":1,"1":5}`, answers{"POST": "4.05"}, operations.Failed, before},
		{`create /40000 {"id":1}`, answers{}, operations.Failed, before},
		{`create /40000 {"id":1}`, answers{"GET path=40000/1": "2.05 ct=40 payload=</40000/1>"}, operations.Successful, withOne},
		{`create /40000 {"id":1,"9":"seven"}`, answers{"GET path=40000/1": "2.05 ct=40 payload=</40000/1/1>"}, operations.Failed, withOne},
		{`create /40000 {"id":0}`, answers{"GET": "2.05 ct=40 payload=</40000/0>"}, operations.Failed, before},
		{`write /40000/1/1 5`, answers{"PUT": "2.04"}, operations.Successful, withOne},
		{`write /40000/1/1 5`, answers{}, operations.Failed, before},
		{`cwrite /40000/0/1 5 /40000/1/1 5`, answers{"IPATCH": "2.04"}, operations.Successful, withOne},
		{`write /0/1/10 5`, answers{"PUT": "2.04"}, operations.Successful, before},
		{`delete /40001/4`, answers{"DELETE": "2.02"}, operations.Successful, `</3/0>,</40000/0>;ver=1.0,</40001>;ver=2.1`},
		{`delete /40001/4`, answers{"DELETE": "4.05"}, operations.Failed, before},
		{`delete /40000/0/4/1`, answers{"DELETE": "2.02"}, operations.Successful, before},
		{`coap {"method":"delete","uri":"/3/0"}`, answers{"DELETE": "2.02"}, operations.Successful, `</3>,</40000/0>;ver=1.0,</40001/4>;ver=2.1`},
		{`coap {"method":"post","uri":"/40000"}`, answers{"POST": "2.01", "GET": "2.05 ct=40 payload=</40000/1>"}, operations.Successful, withOne},
	} {
		r := newResponder(t, answerBy(c.answers))
		r.join("lwm2m=1.1", `</>;ct=110,`+before)
		op, requests := r.do(c.command)
		r.command("restart", "")
		_, got, _ := strings.Cut(string(r.e.reg().Objects.Append(nil)), ",")
		if got != c.want || op.Status != c.status {
			t.Errorf("%s with %v: %s %s after %q, and the list is %s", c.command, c.answers, op.Status, op.Failure, requests, got)
		}
	}
}

func TestAutoObserveFollowsCreateAndDelete(t *testing.T) {
	r := newResponder(t, answerBy(map[string]string{"POST": "2.01", "DELETE": "2.02", "PUT": "2.04", "GET": "2.05 observe=1"}))
	r.define(`{"1":{"autoObserve":true,` + heatSeries + `}}`)
	r.join("lwm2m=1.1", `</>;ct=110,</40000/0>`)
	r.do("create /40000 {\"id\":3,\"1\":5}\ndelete /40000/0")
	if set := r.e.reg().Observations; len(set) != 1 || set[0].Pending || !set[0].Paths[0].Contains(lwm2m.NewPath(40000, 3, 1)) {
		t.Errorf("observed: %+v", set)
	}
}

func TestTimeGoesAsTheDeviceWantsIt(t *testing.T) {
	const tagged = "c11a697deec0"
	for _, ct := range []int{60, 112, 11544} {
		for _, text := range []string{"write /3/0/13 1769860800", `write /3/0 {"13":1769860800,"14":"Z"}`, "cwrite /3/0/13 1769860800", `create /6 {"id":1,"5":1769860800}`} {
			wantsTag := true
			r := newResponder(t, func(request string) string {
				if strings.Contains(request, tagged) != wantsTag {
					return "4.00"
				}
				return "2.04"
			})
			links := fmt.Sprintf(`</>;ct=%d,</3/0>,</6/0>,</6/1>`, ct)
			for i, want := range []int{2, 1, 2, 1} { // the first write after a change is sent twice
				wantsTag = i < 2
				r.join("lwm2m=1.2", links)
				r.command("restart", "")
				if op, requests := r.do(text); op.Status != operations.Successful || len(requests) != want {
					t.Errorf("%s to ct=%d, write %d: %s after %q", text, ct, i, op.Status, requests)
				}
			}
		}
	}
}

func TestCreateNamesAFreeInstanceWhereItMust(t *testing.T) {
	r := newResponder(t, func(request string) string {
		if strings.HasSuffix(request, "hex:c40140a00000") {
			return "4.00" // instance 0 exists
		}
		return "2.01"
	})
	r.join("lwm2m=1.2", `</40000/0>`)
	for i, want := range []int{2, 1} {
		op, requests := r.do(`create /40000 {"1":5}`)
		if op.Status != operations.Successful || len(requests) != want || !listed(&r.e.reg().Objects, lwm2m.NewPath(40000, uint16(i+1))) {
			t.Errorf("create %d: %s after %q, listed %v", i, op.Status, requests, r.e.reg().Objects)
		}
	}
	r.respond = func(string) string { return "4.00" }
	if op, requests := r.do(`create /40000 {"1":5}`); op.Status != operations.Failed || len(requests) != 2 {
		t.Errorf("a device that takes neither: %s after %q", op.Status, requests)
	}
}

func TestEmptyAnswerReplacesTheLastValue(t *testing.T) {
	const full = `2.05 ct=110 payload=[{"n":"/3/0/6/0","v":1},{"n":"/3/0/9","v":5},{"n":"/3/0/13","v":7},{"n":"/3/0/15","vs":"UTC"}]`
	for _, ct := range []string{"", " ct=0", " ct=42", " ct=60", " ct=110", " ct=112", " ct=11542", " ct=11543", " ct=11544"} {
		for path, gone := range map[string]string{"/3/0/6": "/3/0/6/0=1", "/3/0/6/0": "=1", "/3/0/9": "=5", "/3/0/13": "/3/0/13", "/3/0/15": "UTC", "/3/0": "=", "/3": "="} {
			r := newResponder(t, func(string) string { return full })
			r.do("read /3/0")
			before := r.lastValues()
			r.respond = func(string) string { return "2.05" + ct }
			op, _ := r.do("read " + path)
			after := r.lastValues()
			if op.Status != operations.Successful || !strings.Contains(before, gone) || strings.Contains(after+" ", gone+" ") || gone == "=" && after != "" ||
				gone != "=" && len(strings.Fields(after)) < 3 {
				t.Errorf("read %s, answered 2.05%s: %s %s, values %s", path, ct, op.Status, op.Failure, after)
			}
		}
	}
}

func TestEveryMessageOfASleeperWakesItsQueue(t *testing.T) {
	for message, wakes := range map[string]bool{
		"CON 2.05 mid=50 token=$ observe=9 ct=0 payload=1": true, // of no observation
		"NON 2.05 mid=50 token=$ observe=9 ct=0 payload=1": true,
		"CON 2.05 mid=50 token=$ ct=0 payload=1":           true,
		"ACK 2.05 mid=$ token=$ ct=0 payload=1":            true,
		"ACK 0.00 mid=$":                                   true,
		"RST 0.00 mid=$":                                   true,
		"CON 0.00 mid=50":                                  true,
		"CON POST mid=40 token=a1 path=rd/$loc":            true, // a duplicate
		"CON POST mid=50 token=a1 path=rd/$loc query=lt=x": true,
		"CON POST mid=50 token=a1 path=dp ct=0 payload=x":  true,
		"CON POST mid=50 token=a1 path=rd/stale":           false,
	} {
		for _, fromDevice := range []bool{true, false} {
			r := newResponder(t, func(string) string { return "2.05 ct=0 payload=1" })
			r.join("lwm2m=1.1&Q", `</3/0>`)
			r.do("read /3/0/9")
			r.message("CON POST mid=40 token=a1 path=rd/$loc")
			r.advance(2 * time.Minute)
			r.do("read /3/0/9")
			r.command("restart", "")
			if fromDevice {
				r.receive(r.peer, message)
			} else {
				r.receive("[2001:db8::2]:1", strings.Replace(message, "rd/$loc", "rd/stale", 1))
			}
			if sent := len(r.serve()) > 0; sent != (wakes && fromDevice) {
				t.Errorf("%s, from the device's address: %v; the operation was sent: %v", message, fromDevice, sent)
			}
		}
	}
}

func TestUpdatesInThePlaceOfAnswersBringFewRepetitions(t *testing.T) {
	r := newResponder(t, func(string) string { return "" })
	r.join("lwm2m=1.1&Q", `</3/0>`)
	r.command("submit", "read /3/0/9")
	asked := 0
	for mid := range 600 { // three minutes
		requests := strings.Count(r.out.String(), "send CON GET")
		r.out.Reset()
		r.advance(300 * time.Millisecond)
		if asked += requests; requests > 0 {
			r.message("CON POST mid=%d token=a1 path=rd/$loc", 100+mid)
		}
	}
	if asked != 9 {
		t.Errorf("%d requests, want one, four retransmissions, and four for Updates", asked)
	}
}

func TestReadAfterRegisterGetsWhatItCan(t *testing.T) {
	value := func(path, v string) string { return `2.05 ct=110 payload=[{"n":"` + path + `",` + v + `}]` }
	for _, c := range []struct {
		name     string
		answers  map[string]string
		requests int
		want     string
	}{
		{"a bad value", map[string]string{"GET": `2.05 ct=110 payload=[{"n":"/3/0/0","vs":"Acme"},{"n":"/3/0/9","vs":"full"}]`}, 1, "/3/0/0=Acme"},
		{"too many values", map[string]string{
			"GET path=3/0": "5.00", "GET path=3/0/1": value("/3/0/1", `"vs":"M"`), "GET path=3/0/2": "5.00", "GET path=3/0/9": value("/3/0/9", `"v":5`),
		}, 7, "/3/0/1=M /3/0/9=5"},
		{"broken", map[string]string{"GET": "5.00"}, 2, ""},
		{"forbidden", map[string]string{"GET": "4.01"}, 1, ""},
	} {
		r := newResponder(t, answerBy(c.answers))
		r.env.Config.ReadAfterRegister = true
		if requests := r.join("lwm2m=1.1", `</>;ct=110,</3/0>`); len(requests) != c.requests || r.lastValues() != c.want {
			t.Errorf("%s: %q gave %q", c.name, requests, r.lastValues())
		}
	}
}

// TestReadAfterRegisterSurvivesACrash: the node dies before an answer is stored. The next check-in brings what is missing.
func TestReadAfterRegisterSurvivesACrash(t *testing.T) {
	for _, lost := range []string{"3/0", "4/0", ""} {
		answers := map[string]string{
			"GET path=3/0": `2.05 ct=110 payload=[{"n":"/3/0/0","vs":"Acme"}]`,
			"GET path=4/0": `2.05 ct=110 payload=[{"n":"/4/0/8","v":97}]`,
		}
		r := newResponder(t, func(request string) string {
			if strings.HasPrefix(request, "GET path="+lost+" ") {
				return ""
			}
			return answerBy(answers)(request)
		})
		r.env.Config.ReadAfterRegister = true
		r.join("lwm2m=1.1&Q", `</>;ct=110,</3/0>,</4/0>`)
		r.e, r.respond = nil, answerBy(answers)
		r.advance(time.Minute)
		r.message("CON POST mid=# token=a1 path=rd/$loc")
		again := r.serve()
		if got := r.lastValues(); got != "/3/0/0=Acme /4/0/8=97" || r.e.at.Unread || lost == "" && len(again) > 0 {
			t.Errorf("%q was lost: %q gave %q; unread: %t", lost, again, got, r.e.at.Unread)
		}
	}
}

// TestRefusedRequestsAreRare: a device that sleeps refuses all requests, and registers or
// updates every two minutes for three hours.
func TestRefusedRequestsAreRare(t *testing.T) {
	suite.Integration(t)
	for _, answer := range []string{"4.00", "4.04", "4.05", "4.06", "4.15", "5.00", "5.03", ""} {
		for _, habit := range []string{"updates", "registers", "registers with other objects"} {
			r := newResponder(t, func(string) string { return answer })
			r.env.Config.ReadAfterRegister = true
			if answer != "" { // a silent device gets its operations at each wake-up
				r.command("after", "write /3/0/13 1769860800\nexecute /3/0/12")
			}
			for i := range 90 {
				links := `</3/0>,</4/0>,</6/0>`
				if habit == "registers with other objects" && i%2 == 1 {
					links += ",</7/0>"
				}
				if r.e = nil; habit == "updates" && i > 0 {
					r.message("CON POST mid=# token=a1 path=rd/$loc")
					r.serve()
				} else {
					r.join("lwm2m=1.1&Q", links)
				}
				r.advance(100 * time.Second)
				if late := r.serve(); len(late) > 0 || r.e.awake(r.now) {
					t.Fatalf("%q, %s: it is kept awake by %q", answer, habit, late)
				}
				r.advance(20 * time.Second)
			}
			if target, n := r.mostAskedInAnHour(); n == 0 || n > 5 {
				t.Errorf("%q, %s: %d times %s within an hour", answer, habit, n, target)
			}
		}
	}
}

// mostAskedInAnHour counts requests by their method and instance, or their resource unless they read it.
func (r *responder) mostAskedInAnHour() (target string, most int) {
	times := map[string][]time.Time{}
	for i, request := range r.requests {
		words := strings.Fields(request)
		if words[0] == "GET" {
			words[1] = words[1][:len("path=3/0")]
		}
		key := words[0] + " " + words[1]
		times[key] = slices.DeleteFunc(append(times[key], r.times[i]), func(at time.Time) bool { return r.times[i].Sub(at) >= time.Hour })
		if len(times[key]) > most {
			target, most = key, len(times[key])
		}
	}
	return target, most
}

func TestPostOperationsGoOnBesideARefusedLine(t *testing.T) {
	r := newResponder(t, answerBy(map[string]string{"PUT path=3/0/14 ct=112": "4.15", "PUT path=3/0/14 ct=110": "2.04", "POST": "4.05"}))
	r.command("after", "execute /3/0/12\nwrite /3/0/14 Z")
	var requests []string
	for range 10 {
		requests = r.join("lwm2m=1.1", `</3/0>`)
	}
	if op := r.lastOperation(); len(requests) != 1 || !strings.HasPrefix(op.Failure, "not sent, because ") || !strings.Contains(op.Results, "2.04") {
		t.Errorf("the tenth Register: %q, %s", requests, op.Results)
	}
	if _, requests = r.do("execute /3/0/12"); len(requests) != 1 {
		t.Errorf("a person's command is sent as %q", requests)
	}
	r.advance(time.Hour)
	if requests = r.join("lwm2m=1.1", `</3/0>`); len(requests) != 3 {
		t.Errorf("an hour later: %q", requests)
	}
}

func TestRefusalsAndDialectAreStored(t *testing.T) {
	r := New(nil, 1).whole
	plain := r.Append(nil)
	r.Dialect, r.learn().refusals = command.TaggedTimes|command.NamedInstances, agenda.BackoffCounts{{Request: 0x01020304, N: 5, Last: time.UnixMilli(1000)}}
	record := r.Append(nil)
	if got := fmt.Sprintf("%x", record[len(plain):]); got != "16070102030405d00f170103" {
		t.Errorf("the new sections are %s", got)
	}
	if back, err := ParseRegistration(record); err != nil || !slices.Equal(back.Append(nil), record) {
		t.Errorf("read back: %+v, %v", back, err)
	}
}
