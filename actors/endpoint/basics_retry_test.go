package endpoint

import (
	"strings"
	"testing"
	"time"

	"dormouse/codec/wire"
)

func TestDisturbedReadIsRepeated(t *testing.T) {
	const links = `</>;ct=110,</3/0>,</9/0>`
	for _, c := range []struct {
		steps string // a response code or "mute" sets how the device treats the Reads of /3/0 from then on
		reads int
		model bool
	}{
		{"mute register 2.05 register", 2, true},
		{"mute register sleep 2.05 update", 2, true},
		{"mute register sleep 2.05 battery", 2, true}, // another value does not replace the Read
		{"mute register deregister 2.05 sleep register", 2, true},
		{"5.03 register 2.05 update", 1, false}, // too early
		{"5.03 register 2.05 sleep update sleep update register", 2, true},
		{"5.03 register" + strings.Repeat(" sleep update", 6), maxBasicAttempts, false},
		{"mute register" + strings.Repeat(" day update", 6), maxBasicAttempts, false},
		{"5.03 register" + strings.Repeat(" sleep update", 6) + " 2.05 register", maxBasicAttempts + 1, true},
		{"mute" + strings.Repeat(" register register sleep", 10), 5, false},
		{"4.01 register sleep update register", 1, false},
		{"2.05 register sleep restore 5.03 update 2.05 sleep update sleep update", 3, true},
		{"2.05 register sleep restore mute update 2.05 register sleep update", 3, true},
	} {
		response := ""
		r := newResponder(t, func(request string) string {
			if strings.HasPrefix(request, "GET path=9 ") {
				return `2.05 ct=110 payload=[{"n":"/9/0/1","vs":"1.0"}]`
			}
			return response
		})
		r.env.Config.ReadAfterRegister = true
		for step := range strings.FieldsSeq(c.steps) {
			switch step {
			case "register":
				r.message(`CON POST mid=# token=a1 path=rd query=ep=urn:dev:1&lt=200000&lwm2m=1.1&Q payload=%s`, links)
			case "update":
				r.message("CON POST mid=# token=a1 path=rd/$loc")
			case "deregister":
				r.message("CON DELETE mid=# token=a1 path=rd/$loc")
			case "battery":
				r.send("/3/0/9=50")
			case "sleep", "day":
				r.advance(map[string]time.Duration{"sleep": 2 * time.Minute, "day": 24 * time.Hour}[step])
			case "restore":
				var b wire.Batch
				if err := RestoreVersions(r.store, r.shard.ID, r.e.id, &r.e.at, nil, r.env.FormatLevel(), r.now, &b); err != nil {
					t.Fatal(err)
				}
				r.e.reg().Looked, r.e.own.basics = r.now, unread{}
			case "mute":
				response = ""
			case "2.05":
				response = `2.05 ct=110 payload=[{"n":"/3/0/1","vs":"T100"}]`
			default:
				response = step
			}
			if r.serve(); step == "day" || step == "sleep" {
				r.command("restart", "")
			}
		}
		reads, model := strings.Count(strings.Join(r.requests, " "), "path=3/0 "), strings.Contains(r.lastValues(), "T100")
		if reads != c.reads || model != c.model {
			t.Errorf("%s: %d Reads gave %q, want %d Reads", c.steps, reads, r.lastValues(), c.reads)
		}
	}
}

func TestDisturbedPartOfASplitReadIsRepeated(t *testing.T) {
	for busyFor, wantsModel := range map[int]bool{1: true, 100: false} {
		modelReads := 0
		r := newResponder(t, func(request string) string {
			switch {
			case strings.Contains(request, "path=3/0 "):
				return "5.00"
			case strings.Contains(request, "path=3/0/0 "):
				return `2.05 ct=110 payload=[{"n":"/3/0/0","vs":"Acme"}]`
			case !strings.Contains(request, "path=3/0/1 "):
				return "4.04"
			}
			if modelReads++; modelReads <= busyFor {
				return "5.03"
			}
			return `2.05 ct=110 payload=[{"n":"/3/0/1","vs":"T100"}]`
		})
		r.env.Config.ReadAfterRegister = true
		r.message(`CON POST mid=# token=a1 path=rd query=ep=urn:dev:1&lt=200000&lwm2m=1.1&Q payload=</>;ct=110,</3/0>`)
		for range 6 {
			r.serve()
			r.advance(2 * time.Minute)
			r.message("CON POST mid=# token=a1 path=rd/$loc")
		}
		values := r.lastValues()
		if strings.Contains(values, "T100") != wantsModel || !strings.Contains(values, "Acme") || modelReads > maxBasicAttempts {
			t.Errorf("busy for %d Reads: %d Reads of the model gave %q", busyFor, modelReads, values)
		}
	}
}

func TestEachRegisterShowsTheFirmwareVersion(t *testing.T) {
	for _, step := range []string{"nothing", "restart before", "restart during the Read"} {
		version := "1.0"
		r := newResponder(t, func(request string) string {
			records := `{"n":"/3/0/3","vs":"` + version + `"}`
			if strings.Contains(request, "path=3/0 ") {
				records += `,{"n":"/3/0/1","vs":"T100"}`
			}
			return "2.05 ct=110 payload=[" + records + "]"
		})
		r.env.Config.ReadAfterRegister = true
		const register = `CON POST mid=# token=a1 path=rd query=ep=urn:dev:1&lt=200000&lwm2m=1.1 payload=</>;ct=110,</3/0>`
		r.message(register)
		r.serve()
		r.advance(time.Minute)
		if step == "restart before" {
			r.command("restart", "")
		}
		version = "2.0"
		r.message(register)
		if step == "restart during the Read" {
			r.command("restart", "")
		} else {
			r.serve()
		}
		r.advance(time.Second)
		r.message("CON POST mid=# token=a1 path=rd/$loc")
		r.serve()
		requests := strings.Join(r.requests, " ")
		fragments := r.e.reg().Settings.Fragments
		if !strings.Contains(r.lastValues(), "2.0") || !strings.Contains(fragments, `"2.0"`) || !strings.Contains(fragments, "T100") {
			t.Errorf("after %s, the device has %s and %s", step, r.lastValues(), fragments)
		}
		if strings.Count(requests, "path=3/0 ") != 1 || step == "nothing" && len(r.requests) != 2 || r.e.at.Unread {
			t.Errorf("after %s, the requests were %s", step, requests)
		}
	}
}
