package searchindex

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"dormouse/actors/endpoint"
	"dormouse/codec/wire"
)

func TestAttributesFollowCommitsAndSurviveUnloading(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := keepShard(t, t.TempDir())
		long := strings.Repeat("x", 128)
		for _, c := range []struct{ fragments, want string }{
			{`{"dormouse_Attributes":{"a":"` + long + `","b":"` + long + `","c":"0047"}}`, "map[a:" + long + " b:" + long + " c:0047]"},
			{`{"dormouse_Attributes":{"c":"0048"}}`, "map[c:0048]"},
			{`{"dormouse_Attributes":"invalid"}`, "map[]"},
		} {
			r := endpoint.Registration{Name: "meter", Settings: endpoint.Settings{Fragments: c.fragments}}
			var b wire.Batch
			b.Put(wire.ClassRegistration, wire.EndpointKey(7), r.Append(nil))
			k.commit(&b)
			for _, when := range []string{"after the commit", "after the table was unloaded"} {
				table, err := k.Table(t.Context(), 0)
				if err != nil {
					t.Fatal(err)
				}
				cursor := Cursor{Table: table}
				got := fmt.Sprint(cursor.Find(7).Attributes().Map())
				if got != c.want || table.HasAttributes() != (got != "map[]") || cursor.Find(8).Attributes() != "" {
					t.Errorf("%s, the attributes are %s, want %s", when, got, c.want)
				}
				k.pass(Idle)
			}
		}
	})
}

func TestDeviceWithoutAttributesUsesNoMemoryForThem(t *testing.T) {
	var f facts
	f.read(&endpoint.Glimpse{Name: []byte("a"), Fragments: []byte(`{"dormouse_Attributes":{"c":"0047"}}`)})
	f.read(&endpoint.Glimpse{Name: []byte("meter")})
	if card := string(f.appendOwn(nil)); card != "\x00\x05meter\x00" {
		t.Errorf("the device's card is %q", card)
	}
}
