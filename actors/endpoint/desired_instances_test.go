package endpoint

import (
	"encoding/hex"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"dormouse/actors/desired"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/profile"
)

// listKeeper is a device with the multiple resource /30000/0/8. A PUT gives it the wanted instances.
type listKeeper struct {
	keeper
	values string
}

const wantedList = "/30000/0/8/0=1 /30000/0/8/1=2"

var listRequest = regexp.MustCompile(`(GET|PUT|POST|DELETE) .*path=(\S+)`)

// newListKeeper has the device keep wantedList. It begins with one more instance.
func newListKeeper(t *testing.T) *listKeeper {
	k := &listKeeper{keeper{reporter: &reporter{world: newWorld(t)}}, wantedList + " /30000/0/8/5=9"}
	k.start = k.now
	k.message(`CON POST mid=# token=a1 path=rd query=ep=urn:dev:1&lt=60000000&lwm2m=1.1 payload=</>;ct=110,</30000/0>`)
	k.handle(&KeepProfile{Reply: k.reply, Revision: desired.Revision{Profile: "list", Number: 1, Values: []profile.Setting{
		{Path: lwm2m.NewPath(30000, 0, 8, 0), Value: lwm2m.Integer(1)}, {Path: lwm2m.NewPath(30000, 0, 8, 1), Value: lwm2m.Integer(2)},
	}}})
	k.serve()
	return k
}

func (k *listKeeper) serve() {
	for ; k.served < len(k.asked); k.served++ {
		request := k.asked[k.served]
		m := listRequest.FindStringSubmatch(request.text)
		k.log = append(k.log, m[1]+" "+m[2])
		code, rest := "2.04", ""
		switch m[1] {
		case "GET":
			code, rest = "2.05", "ct=110 payload="+k.pack(k.values)
		case "PUT":
			k.values = wantedList
		case "DELETE":
			code = "2.02"
		}
		k.now = k.now.Add(10 * time.Millisecond)
		k.receive(k.peer, fmt.Sprintf("ACK %s mid=%d token=%s %s", code, request.mid, hex.EncodeToString([]byte(request.token)), rest))
	}
}

func TestRepairReplacesAMultipleResource(t *testing.T) {
	newListKeeper(t).expect(desired.Same, "GET 30000/0", "PUT 30000/0/8", "GET 30000/0/8")
}

func TestChangeOfInstancesByHand(t *testing.T) {
	for text, want := range map[string]desired.Status{
		"delete /30000/0/8/1":                                     desired.Exempt,
		"delete /30000/0":                                         desired.Exempt,
		"delete /30000/0/8/5":                                     desired.Equal,
		`coap {"method":"delete","uri":"/30000/0/8/1"}`:           desired.Exempt,
		"write /30000/0/8/1 7":                                    desired.Exempt,
		"write /30000/0/8/1 2":                                    desired.Equal,
		`write /30000/0/8 {"0":1}`:                                desired.Equal,
		`write -r /30000/0/8 {"0":1}`:                             desired.Exempt,
		"delete /30000/0/8/1\nwrite /30000/0/8 {\"0\":1,\"1\":2}": desired.Equal,
	} {
		k := newListKeeper(t)
		k.handle(&Submit{Text: text, Reply: func(_ OperationView, err error) { k.reply(err) }})
		k.serve()
		if got := k.e.profile().kept().Settings[0].Status; got != want {
			t.Errorf("%s: %s, want %s, after %s", text, got, want, strings.Join(k.log, ", "))
		}
	}
}
