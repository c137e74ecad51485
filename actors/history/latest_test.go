package history

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
)

func batteryReading(v lwm2m.Value) devicetype.Reading {
	return devicetype.Reading{Path: lwm2m.NewPath(3, 0, 9), Value: v, At: time.Date(2026, 1, 2, 4, 0, 0, 0, time.FixedZone("", 3600))}
}

func TestLatestValues(t *testing.T) {
	for want, v := range map[string]lwm2m.Value{
		`22.6`:                                lwm2m.Float(float64(float32(22.6))),
		`18446744073709551615`:                lwm2m.Unsigned(math.MaxUint64),
		`true`:                                lwm2m.Boolean(true),
		`null`:                                {},
		`"a\"b"`:                              lwm2m.String(`a"b`),
		`"x` + strings.Repeat("é", 29) + `…"`: lwm2m.String("x" + strings.Repeat("é", 99)),
		`"` + strings.Repeat("00", 30) + `…"`: lwm2m.Opaque(make([]byte, 31)),
	} {
		want = `{"a\"":[1,{}],"b":"}","dormouse_Latest":{"path":"/3/0/9","value":` + want + `,"time":"2026-01-02T03:00:00.000Z"}}`
		if got := withLatest([]byte(`{"a\"":[1,{}],"dormouse_Latest":7,"b":"}"}`), batteryReading(v)); string(got) != want {
			t.Errorf("%s, want\n%s", got, want)
		}
	}
	url := lwm2m.String("https://me:" + strings.Repeat("hush", 20) + "@example.com/")
	if got := string(withLatest(nil, batteryReading(url))); strings.Contains(got, "hush") {
		t.Errorf("a password is in %s", got)
	}
}

func TestLatestLeavesAFullAlarmReadable(t *testing.T) {
	var many platform.Fragments
	for i := range platform.MaxMembers {
		many = append(many, platform.Fragment{Name: fmt.Sprint(i), Raw: []byte("1")})
	}
	for _, other := range [][]byte{many.Append(nil), fmt.Appendf(nil, `{"a":%q}`, strings.Repeat("x", platform.MaxBody-20))} {
		if _, err := platform.ParseFragments(withLatest(other, batteryReading(lwm2m.Integer(1)))); err != nil {
			t.Error(err)
		}
	}
}

func TestLatestAllocatesOnce(t *testing.T) {
	latest := batteryReading(lwm2m.Float(21.5))
	other := withLatest([]byte(`{"resourcePath":"/3/0/9"}`), latest)
	if n := testing.AllocsPerRun(100, func() { other = withLatest(other, latest) }); n > 1 {
		t.Errorf("%v allocations", n)
	}
}
