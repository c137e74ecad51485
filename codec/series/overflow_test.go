package series

import (
	"encoding/json"
	"math"
	"testing"
)

func TestAggregateOfHugeValuesCanBeSent(t *testing.T) {
	var a Aggregate
	for _, v := range []float64{20, 1e300, -math.MaxFloat64, math.MaxFloat64, math.MaxFloat64, 21} {
		n, _ := Float(v)
		a.Add(n)
		if _, err := json.Marshal(a); err != nil {
			t.Fatalf("after %g: %v", v, err)
		}
	}
	if n, isDefined := a.Value("stdDevPop"); isDefined {
		t.Errorf("the deviation has overflowed, but is given as %v", n)
	}
}
