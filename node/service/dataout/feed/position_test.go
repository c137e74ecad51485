package feed

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/internal/testkit/seedtest"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

func TestPositionText(t *testing.T) {
	golden := Position{changelog.Behind(1_800_000_000_000_000), {Number: 1_800_000_000_000_002, Place: 3}}
	if got := golden.Text("acme"); got != "AYCAxInlxbIGAAQEybjMhw" {
		t.Errorf("the text is %s", got)
	}
	worst := make(Position, 32)
	for i := range worst {
		worst[i] = changelog.Cursor{Number: uint64(i%2) * (1<<52 + seedtest.Rand(t).Uint64N(1<<50)), Place: 6000}
	}
	text := worst.Text("acme")
	if got, err := ParsePosition(text, "acme", 32); err != nil || !slices.Equal(got, worst) || len(text) >= 500 {
		t.Errorf("%s is read as %v, %v", text, got, err)
	}
	refused := func(text, tenant string, shards ids.Shards) {
		if p, err := ParsePosition(text, tenant, shards); !errors.Is(err, api.ErrBadRequest) {
			t.Errorf("%q is %v for %q in %d shards, %v", text, p, tenant, shards, err)
		}
	}
	refused(text, "", 32)
	refused(text, "acme", 31)
	refused(text, "acme", 33)
	refused(make(Position, 257).Text("acme"), "acme", 257)
	for i := range text {
		refused(text[:i], "acme", 32)
		refused(text[:i]+string(text[i]^1)+text[i+1:], "acme", 32)
	}
}

// The names and the JSON of methods are a format (docs/formats/calls.md).
func TestGoldenMethods(t *testing.T) {
	reader := readerArgs{owner.In(3), math.MaxUint64}
	got, err := owner.Encode(nil, []any{
		registerArgs{readerArgs: reader, Service: changelog.Streams, Kinds: alarms, Lease: time.Second},
		saveArgs{readerArgs: reader, Generation: 2, Cursor: changelog.Cursor{Number: 5, Place: 1}}, seekArgs{reader, 5, 0},
		Place{Reader: acme, Kinds: alarms, Generation: 2, Since: 4}, Usage{Bytes: 1, Reach: 2},
	})
	want := fmt.Sprintf(`[{%[1]s,"service":1,"kinds":8,"lease":1000000000},{%[1]s,"generation":2,"cursor":{"Number":5,"Place":1}},{%[1]s,"number":5},`+
		`{"Reader":{"Tenant":"acme","ID":1,"Service":0},"Kinds":8,"Generation":2,"Cursor":{"Number":0,"Place":0},"Since":4,"Lease":"0001-01-01T00:00:00Z"},`+
		`{"bytes":1,"reach":2}]`+"\n", `"shard":3,"reader":"18446744073709551615"`)
	if err != nil || string(got) != want {
		t.Errorf("the JSON is %s, %v", got, err)
	}
}
