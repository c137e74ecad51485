package services

import (
	"testing"

	"dormouse/codec/wire"
)

func TestEachClassDeclaresItsBound(t *testing.T) {
	if err := CheckBounds(Bounds, wire.StateClasses); err != nil {
		t.Error(err)
	}
}

func TestCheckBoundsFindsWhatIsUndeclared(t *testing.T) {
	whole := Bound{ByAge, "one day"}
	for _, bounds := range []map[wire.Class]Bound{{}, {'a': {Growth: ByAge}}, {'a': {Rule: "one day"}}, {'a': whole, 'b': whole}} {
		if CheckBounds(bounds, []wire.Class{'a'}) == nil {
			t.Errorf("%v was accepted", bounds)
		}
	}
}
