package admin

import (
	"encoding/hex"
	"strings"
	"testing"

	"dormouse/codec/trace"
	"dormouse/node/api/access"
)

func TestRedactingACSVFileKeepsItsCells(t *testing.T) {
	const file = "a,https://h/f?token=hunter,b\r\ncoap://h:5683,x,me@example.com\r\n\"see https://h/f?sig=hun,ter \"\"now\"\"\",https://u:hunter@h\r\n"
	const want = "a,https://h/f?token=********,b\r\ncoap://h:5683,x,me@example.com\r\n\"see https://h/f?sig=******** \"\"now\"\"\",https://********@h\r\n"
	for split := range len(file) {
		var got strings.Builder
		w := csvFor(&access.Principal{Permissions: access.InventoryRead}, &got, ',')
		_, _ = w.Write([]byte(file[:split]))
		_, _ = w.Write([]byte(file[split:]))
		if got.String() != want {
			t.Fatalf("a file that is split at byte %d becomes %q", split, got.String())
		}
	}
}

func TestTheBytesOfAMessageHideTheTokenOfAURL(t *testing.T) {
	payload := func(token string) string { return hex.EncodeToString([]byte("\xffhttps://h/f?token=" + token)) }
	messages := []trace.Shown{{Parts: []trace.Part{{Hex: "4003"}, {Hex: payload("hunter")}}}}
	redactURLsInBytes(messages)
	if parts := messages[0].Parts; parts[0].Hex != "4003" || parts[1].Hex != payload("********") {
		t.Errorf("the parts are %q", parts)
	}
}
