package endpoint

import (
	"strings"
	"testing"
)

func TestSerializationSelectsLwM2MCBOR(t *testing.T) {
	const text = "serialization LWM2M_CBOR\nwrite /3/0/15 UTC\nread /40000/0"
	r := newReporter(t, `{}`)
	r.command("submit", text)
	r.message(`ACK 2.04 mid=$ token=$`)
	if len(r.asked) != 2 || !strings.Contains(r.asked[0].text, "ct=11544") || !strings.Contains(r.asked[1].text, "accept=11544") {
		t.Errorf("the requests are %+v", r.asked)
	}
}
