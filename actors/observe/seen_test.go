package observe

import (
	"encoding/hex"
	"slices"
	"testing"
	"time"

	"dormouse/codec/wire"
)

func TestSeenMarksBothWaysAndCut(t *testing.T) {
	marks := []Mark{{Sequence: 5, At: time.UnixMilli(1), Seen: Seen{0, 0x01020305, 0x0a0b0c0d}}}
	b := AppendSeenMarks(nil, marks)
	if got := hex.EncodeToString(b); got != "05"+"02"+"06"+"01020305"+"0a0b0c0d" {
		t.Errorf("the bytes are %s", got)
	}
	for cut := 1; cut <= len(b); cut++ {
		f := wire.NewFields(b[:cut])
		got := ParseSeenMarks(&f)
		if whole := cut == len(b); (f.Err() == nil) != whole || whole && !slices.Equal(got, marks) {
			t.Errorf("of %d bytes: %v, %v", cut, got, f.Err())
		}
	}
}
