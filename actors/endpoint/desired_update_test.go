package endpoint

import (
	"fmt"
	"testing"

	"dormouse/codec/compare"
	"dormouse/codec/lwm2m"
	"dormouse/internal/desired"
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
			Profile: "p", Number: 1, Values: []compare.Setting{{Path: path, Value: wanted}},
		}})
		k.serve()
		k.expect(desired.Same, checkRequest)
		k.e, k.answers[checkRequest] = nil, answer(after)
		k.advance(spareEvery)
		k.message(`CON POST mid=# token=a1 path=rd/$loc query=%s`, c.query)
		if k.serve(); c.reads {
			k.expect(desired.Drifted, checkRequest)
		} else {
			k.expect(desired.Same)
		}
	}
}
