package fleet

import (
	"math"
	"strings"
	"testing"

	"dormouse/codec/lwm2m"
	"dormouse/node/api"
	"dormouse/node/service/geo"
)

// The list, the census and campaigns agree on each word.
func TestWordsForLastValues(t *testing.T) {
	withTables(t, func(t *testing.T, n *node) {
		names := strings.Split("abcde", "") // e has no values
		for _, name := range names {
			n.device(name, hasValues)
		}
		i, u, f, s := lwm2m.Integer, lwm2m.Unsigned, lwm2m.Float, lwm2m.String
		for path, values := range map[lwm2m.Path][]lwm2m.Value{
			batteryLevel:              {i(0), i(19), i(20), i(100)},
			temperature:               {f(-2.5), f(float64(float32(22.6))), f(math.Inf(1)), f(math.NaN())},
			voltages.Child(1):         {i(900), i(3300)},
			lwm2m.NewPath(9999, 0, 1): {i(math.MinInt64), i(math.MinInt64 + 1), u(math.MaxUint64 - 1), u(math.MaxUint64)},
			lwm2m.NewPath(9999, 0, 2): {s("21.5"), lwm2m.Opaque([]byte("21.25")), s("warm"), s("356938035640001")},
			lwm2m.NewPath(1, 0, 6):    {lwm2m.Boolean(true), lwm2m.Boolean(false)},
			lwm2m.NewPath(3, 0, 1):    {s("1.1"), s("1.10"), s("Acme M2"), s("")},
		} {
			for k, v := range values {
				n.setValue(n.env.Key.Endpoint(names[k]), path, v)
			}
		}
		for typed, want := range map[string]string{
			"/3/0/9<20": "ab", "/3/0/9<=20": "abc", "/3/0/9>19.5": "cd", "/3/0/9>=100": "d", "/3/0/9=0": "a", "/3/0/9:<1,>99": "ad",
			"/3/0/9:*": "abcd", "-/3/0/9:*": "e", "-/3/0/9<20": "cde", "/3/0/9>0 /3/0/9<99 /3303/0/5700<30": "b",
			"/3303/0/5700<-2.4": "a", "/3303/0/5700=22.6": "b", "/3303/0/5700>22.6": "c", "-/3303/0/5700:*": "de",
			"/3/0/7<1000": "a", "/3/0/7/1>1000": "b", "/3/0/7/0:*": "",
			"/9999/0/1<-9223372036854775807": "a", "/9999/0/1=18446744073709551614": "c", "/9999/0/1>18446744073709551614": "d",
			"/9999/0/2<22": "ab", "/9999/0/2=WARM": "c", "/9999/0/2:3569*": "d",
			"/1/0/6=true": "a", "/1/0/6=0": "b", "/3/0/1=1.10": "b", `/3/0/1="acme m2"`: "c", "/3/0/1:1.*": "ab", "/3/0/1:*": "abc",
		} {
			search, inCampaign := mustParseSearch(t, typed), ""
			for _, name := range names {
				if n.campaignFacts(t, n.env.Key.Endpoint(name).Object(), search)[0].Misses[0] == "" {
					inCampaign += name
				}
			}
			listed := strings.Join(n.findNames(t, typed+" sort:name", 1), "")
			if c, err := n.Census(t.Context(), search); err != nil || int(c.Total) != len(want) || listed != want || inCampaign != want {
				t.Errorf("%s lists %q, a campaign takes %q, the census has %d, %v; want %q", typed, listed, inCampaign, c.Total, err, want)
			}
		}
		n.setValue(n.env.Key.Endpoint("e"), batteryLevel, i(5))
		if got := strings.Join(n.findNames(t, "/3/0/9<20 sort:-/3/0/9", 1), ""); got != "bea" {
			t.Errorf("after a new value: %s", got)
		}
	})
}

func TestRefusedWordsForLastValues(t *testing.T) {
	for _, c := range []struct{ typed, want string }{
		{"-/0/0/5:a*", "secret"},
		{"/3/0/9:low", "a number"},
		{"/3/0/3<4.2", "contains text"},
	} {
		withTables(t, func(t *testing.T, n *node) {
			s := mustParseSearch(t, c.typed)
			_, ofList := n.Find(t.Context(), s, api.Page{Size: 1})
			_, ofCensus := n.Census(t.Context(), s)
			_, ofMap := n.Map(t.Context(), s, geo.NewView(geo.World, 0), api.Page{})
			for _, err := range []error{ofList, ofCensus, ofMap} {
				if err == nil || !strings.Contains(err.Error(), c.want) {
					t.Errorf("%s: %v, want %q", c.typed, err, c.want)
				}
			}
		})
	}
}
