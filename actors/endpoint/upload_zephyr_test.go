package endpoint

import (
	"fmt"
	"strings"
	"testing"

	"dormouse/codec/coap"
)

// After a 2.31, Zephyr sends the next block number in the size that the response names, with a new token. In a script,
// each digit sends the next block of the Send with that value, unless that Send has ended.
func TestBlockwiseSendsOfZephyr(t *testing.T) {
	const afterAbandoned, together = "11" + "22222222" + "33333333", "123123123123123123123123123123123123123123"
	for _, tc := range []struct {
		script         string
		blocksWithETag uint32
		want           string
	}{
		{afterAbandoned, 0, "T=2 T=3"},
		{afterAbandoned, 99, "T=2 T=3"},
		{together, 0, "T=2 T=3"},
		{together, 99, "T=1 T=2 T=3"},
		{"111222", 1, "T=1 T=2"},
	} {
		t.Run(fmt.Sprint(tc.script, " ", tc.blocksWithETag), func(t *testing.T) {
			c := newClientOver(t, "UDP", `{"1":{`+heatSeries+`}}`, "lwm2m=1.1")
			first := coap.Block{More: true, SZX: 3}
			next := map[rune]coap.Block{'1': first, '2': first, '3': first}
			for i, value := range tc.script {
				b := next[value]
				if !b.More {
					continue
				}
				rest := fmt.Sprintf(`[{"n":"/40000/0/1","v":%c,"x":"%s"}]`, value, strings.Repeat(string(value), 300))[b.Offset():]
				b.More = len(rest) > b.Size()
				m := c.parseMessage(fmt.Sprintf("CON POST mid=%d token=%02x path=dp ct=110", 100+i, i))
				m.Payload = []byte(rest[:min(len(rest), b.Size())])
				m.AddBlock(coap.OptBlock1, b)
				if b.Num < tc.blocksWithETag {
					m.Add(coap.OptETag, []byte{byte(value)})
				}
				var fx Effects
				handleEvent(c.e, c.now, c.datagramOf(m), &fx)
				c.commit(&fx)
				var response coap.Message
				if err := coap.Parse(fx.Sends[0].Payload, &response); err != nil {
					t.Fatal(err)
				}
				echoed, _, _ := response.Block(coap.OptBlock1)
				next[value] = coap.Block{Num: echoed.Num + 1, More: response.Code == coap.Continue, SZX: echoed.SZX}
			}
			c.want("series", tc.want)
		})
	}
}
