package endpoint

import (
	"strings"
	"testing"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/devicetype"
)

func TestARegisterStoresAnObservedValueOnce(t *testing.T) {
	for name, c := range map[string]struct {
		signalOfRead string
		isPostponed  bool
	}{"at once": {"-110", false}, "postponed": {"-110", true}, "with a signal that fluctuates": {"-111", false}} {
		t.Run(name, func(t *testing.T) {
			r := newResponder(t, func(request string) string {
				switch {
				case strings.Contains(request, "path=3/0/9 "):
					return `2.05 observe=1 ct=110 payload=[{"n":"/3/0/9","v":77}]`
				case strings.Contains(request, "path=4/0/2 "):
					return `2.05 observe=1 ct=110 payload=[{"n":"/4/0/2","v":-110}]`
				case strings.Contains(request, "path=3/0 "):
					return `2.05 ct=110 payload=[{"n":"/3/0/1","vs":"T100"},{"n":"/3/0/9","v":77}]`
				}
				return `2.05 ct=110 payload=[{"n":"/4/0/2","v":` + c.signalOfRead + `},{"n":"/4/0/8","v":17}]`
			})
			battery, err := devicetype.ParseMappings([]byte(`{"9":{`+heatSeries+`,`+doorEvent+`,`+hotAlarm+`,"autoObserve":true}}`), nil)
			failOnError(t)(err)
			signal, err := devicetype.ParseMappings([]byte(`{"2":{`+hotAlarm+`,"autoObserve":true}}`), nil)
			failOnError(t)(err)
			mappings := map[devicetype.Key]devicetype.Mappings{}
			mappings[devicetype.Key{Object: 3, Version: lwm2m.V1_1}] = battery
			mappings[devicetype.Key{Object: 4, Version: lwm2m.V1_0}] = signal
			set := devicetype.NewSet(&devicetype.Uploads{Mappings: mappings}, nil)
			r.env.Protocols = func(string) *devicetype.Set { return set }
			r.env.Config.ReadAfterRegister = true
			if c.isPostponed {
				r.env.WaitingHandshakes = func() int { return 1 }
			}
			r.join("lwm2m=1.1", `</>;ct=110,</3/0>;ver=1.1,</4>;ver=1.0,</4/0>`)
			r.env.WaitingHandshakes = nil
			r.command("restart", "")
			r.advance(time.Minute)
			r.serve()
			if len(r.requests) != 4 {
				t.Errorf("want two Observes and two Reads: %q", r.requests)
			}
			r.want("series", "T=77 rssi=-110")
			r.want("events", "door")
			r.want("alarms", "hot*1")
			r.want("/4/0/2", c.signalOfRead)
			r.do("read /3/0/9") // a user's Read is a reading of its own
			r.want("series", "T=77 rssi=-110 T=77")
		})
	}
}
