package api

import (
	"testing"

	"dormouse/codec/platform"
)

func TestEmptyFilters(t *testing.T) {
	if !(OperationFilter{Revert: true}).Empty() || (OperationFilter{HasDevice: true}).Empty() || (OperationFilter{Status: platform.Failed}).Empty() {
		t.Error("Empty is wrong")
	}
}

func TestIdempotencyKeysDiffer(t *testing.T) {
	keys := map[[16]byte]string{}
	for _, c := range [][2]string{{"a", "b"}, {"ab", ""}, {"", "ab"}, {"a", "c"}} {
		k := NewIdempotencyKey(c[0], c[1], []byte("body"))
		if other, twice := keys[k.Name]; twice || k.IsZero() {
			t.Errorf("%q and %q share a name", c, other)
		}
		keys[k.Name] = c[0] + "/" + c[1]
	}
	one, two := NewIdempotencyKey("a", "b", []byte("x")), NewIdempotencyKey("a", "b", []byte("y"))
	if one.Name != two.Name || one.Body == two.Body {
		t.Error("the body is not told apart")
	}
}
