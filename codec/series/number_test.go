package series

import (
	"math"
	"strconv"
	"testing"

	"dormouse/internal/testkit/seedtest"
)

func TestShortcutsForNumbersAgreeWithTheirDefinitions(t *testing.T) {
	random := seedtest.Rand(t)
	var previous Number
	for range 20_000 {
		v := float64(random.Int64N(1<<random.IntN(60))) / math.Pow10(random.IntN(12)) * float64(1-2*random.IntN(2))
		if random.IntN(4) == 0 {
			v = math.Nextafter(previous.Float64(), v)
		}
		got, err := Double(v)
		want, _ := parseNumber(strconv.FormatFloat(v, 'e', -1, 64))
		if err != nil || got != want {
			t.Fatalf("%v becomes %v instead of %v: %v", v, got, want, err)
		}
		if got.Compare(previous) != got.rational().Cmp(previous.rational()) {
			t.Fatalf("%v and %v have the wrong order", got, previous)
		}
		previous = got
	}
}
