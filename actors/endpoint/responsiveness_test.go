package endpoint

import (
	"strings"
	"testing"
	"time"

	"dormouse/internal/domain/checkin"
)

func TestOnlyADeviceThatUsedToRespondIsNotResponding(t *testing.T) {
	for _, c := range []struct {
		steps string
		want  checkin.State
	}{
		{"1h answer 5h ignore", checkin.NotResponding},
		{"1s answer 1s ignore", checkin.NotResponding},
		{"1h answer restart 5h ignore restart 1h", checkin.NotResponding},
		{"1h ignore", checkin.Asleep},                        // nothing is known
		{"1s answer 1h ignore", checkin.Asleep},              // it may listen only briefly
		{"20s answer 2m ignore", checkin.Asleep},             // a NAT may have forgotten it
		{"1h ask update reply 1h ignore", checkin.Asleep},    // it responded only because it woke up
		{"1h ignore update reply 1h ignore", checkin.Asleep}, // likewise
		{"1h answer 1h ignore update", checkin.AlwaysOn},
		{"1h answer 1h ignore update reply 1h ignore", checkin.Asleep}, // it has turned out to sleep
		{"1h answer 1h ignore retry reply 1h ignore", checkin.NotResponding},
		{"queue 1s answer 1s ignore", checkin.Asleep},
	} {
		r := newReporter(t, `{}`)
		reply := func() { r.message(`ACK 2.05 mid=$ token=$ ct=110 payload=%s`, r.pack("/3/0/9=50")) }
		for step := range strings.FieldsSeq(c.steps) {
			switch step {
			case "queue":
				r.message(`CON POST mid=# token=a1 path=rd query=ep=urn:dev:1&lt=60000&lwm2m=1.1&Q payload=</>;ct=110,</3/0>`)
			case "answer":
				r.answer("read /3/0/9", "/3/0/9=50")
			case "ask":
				r.command("submit", "read /3/0/9")
			case "ignore":
				r.command("submit", "read /3/0/9")
				r.advance(100 * time.Second)
			case "retry":
				r.advance(time.UnixMilli(r.e.at.Timer).Sub(r.now))
			case "reply":
				reply()
			case "update":
				r.message("CON POST mid=# token=a1 path=rd/$loc")
			case "restart":
				r.command("restart", "")
			default:
				pause, err := time.ParseDuration(step)
				failOnError(t)(err)
				r.advance(pause)
			}
		}
		facts := r.e.at.Rhythm(&r.env.Config, nil)
		facts.Beats = checkin.Beats{} // so that the device is never late
		if got := checkin.At(&facts, r.now).State; got != c.want {
			t.Errorf("%s: %s, want %s", c.steps, got, c.want)
		}
		r.want("alarms", "")
	}
}
