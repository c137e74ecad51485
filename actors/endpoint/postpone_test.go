package endpoint

import (
	"strings"
	"testing"
	"time"

	"dormouse/actors/overload"
	"dormouse/codec/ids"
)

func TestPostponedReadsAreSentLater(t *testing.T) {
	for _, c := range []struct {
		steps string
		reads int
		model bool
	}{
		{"register", 1, true},
		{"backlog register", 0, false},
		{"handshakes register", 0, false},
		{"backlog register calm resume", 1, true},
		{"handshakes register resume", 1, true},
		{"backlog register battery restart calm resume", 1, true}, // a value of the same object is not the Read
		{"backlog register restart calm minute", 1, true},
		{"backlog register minute minute minute restart calm hour", 1, true},
		{"backlog sleeper hour calm resume hour", 0, false},
		{"backlog sleeper hour calm update", 1, true},
		{"5.03 register 2.05 restart minute", 2, true},
		{"mute register minute minute 2.05 minute", 2, true},
		{"5.03 register hour hour", 2, false},
		{"5.03 register hour hour 2.05 update", 3, true},
		{"5.03 sleeper 2.05 hour", 1, false},
	} {
		const model = `2.05 ct=110 payload=[{"n":"/3/0/1","vs":"T100"}]`
		response := model
		r := newResponder(t, func(string) string { return response })
		r.env.Config.ReadAfterRegister = true
		load := ""
		r.env.Backlog = func() int { return map[string]int{"backlog": overload.PostponeReads}[load] }
		r.env.WaitingHandshakes = func() int { return map[string]int{"handshakes": 1}[load] }
		isPostponed := false
		for step := range strings.FieldsSeq(c.steps) {
			r.world.start()
			r.shard.Postponed = func(ids.Endpoint) { isPostponed = true }
			switch step {
			case "backlog", "handshakes", "calm":
				load = step
			case "register":
				r.message(`CON POST mid=# token=a1 path=rd query=ep=urn:dev:1&lt=86400&lwm2m=1.1 payload=</>;ct=110,</3/0>`)
			case "sleeper":
				r.message(`CON POST mid=# token=a1 path=rd query=ep=urn:dev:1&lt=86400&lwm2m=1.1&Q payload=</>;ct=110,</3/0>`)
			case "update":
				r.message("CON POST mid=# token=a1 path=rd/$loc")
			case "battery":
				r.send("/3/0/9=50")
			case "restart":
				r.command("restart", "")
			case "minute":
				r.advance(time.Minute)
			case "hour":
				for range 60 {
					r.advance(time.Minute)
					r.serve()
				}
			case "resume":
				if !isPostponed {
					t.Errorf("%s: the shard was not told of the device", c.steps)
				}
				r.handle(ResumeRequests{})
			default:
				response = map[string]string{"2.05": model, "5.03": "5.03"}[step]
			}
			r.serve()
		}
		reads := strings.Count(strings.Join(r.requests, " "), "path=3/0 ")
		if reads != c.reads || strings.Contains(r.lastValues(), "T100") != c.model {
			t.Errorf("%s: %d Reads gave %q, want %d Reads", c.steps, reads, r.lastValues(), c.reads)
		}
	}
}
