package endpoint

import (
	"fmt"
	"testing"
	"time"

	"dormouse/actors/desired"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/profile"
)

func TestUpdateChangesAKeptSetting(t *testing.T) {
	for _, c := range []struct {
		kept  uint16 // a resource of /1/0
		query string
		reads bool
	}{{1, "lt=50", true}, {7, "b=UN", true}, {1, "lt=60000000", false}, {1, "b=UN", false}, {2, "lt=50", false}} {
		k, path := newKeeper(t, ""), lwm2m.NewPath(1, 0, c.kept)
		wanted, before, after := lwm2m.Integer(24), `"v":24`, `"v":50`
		if c.kept == 7 {
			wanted, before, after = lwm2m.String("U"), `"vs":"U"`, `"vs":"UN"`
		}
		answer := func(value string) string { return fmt.Sprintf(`2.05 ct=110 payload=[{"n":"%s",%s}]`, path, value) }
		k.answers[checkRequest] = answer(before)
		k.handle(&KeepProfile{ReportOnly: true, Reply: k.reply, Revision: desired.Revision{
			Profile: "p", Number: 1, Values: []profile.Setting{{Path: path, Value: wanted}},
		}})
		k.serve()
		k.expect(desired.Same, checkRequest)
		k.e, k.answers[checkRequest] = nil, answer(after)
		k.advance(time.Second)
		k.message(`CON POST mid=# token=a1 path=rd/$loc query=%s`, c.query)
		if k.serve(); c.reads {
			k.expect(desired.Drifted, checkRequest)
		} else {
			k.expect(desired.Same)
		}
	}
}

func TestUpdateContradictsAWrittenLifetime(t *testing.T) {
	k := newKeeper(t, "")
	has := func(lifetime string) { k.answers[checkRequest] = "2.05 ct=110 payload=" + k.pack("/1/0/1="+lifetime) }
	update := func() {
		k.advance(time.Second)
		k.message(`CON POST mid=# token=a1 path=rd/$loc query=lt=60000000`)
		k.serve()
	}
	has("60000000")
	k.handle(&KeepProfile{Reply: k.reply, Revision: desired.Revision{
		Profile: "p", Number: 1, Values: []profile.Setting{{Path: lwm2m.NewPath(1, 0, 1), Value: lwm2m.Integer(600)}},
	}})
	k.serve()
	k.expect(desired.Same, checkRequest, "PUT 1/0/1", "GET 1/0/1")
	has("600") // the instance may be that of another server
	update()
	k.expect(desired.Same, checkRequest)
	has("60000000")
	update()
	k.expect(desired.Same, checkRequest, "PUT 1/0/1", "GET 1/0/1")
	update()
	k.expect(desired.Drifted, checkRequest)
	update()
	k.expect(desired.Drifted)
}
