package campaign

import (
	"encoding/hex"
	"strings"
	"testing"
	"time"

	"dormouse/codec/wire"
)

var example = Progress{
	State: Silent, Flags: Begun | Told | Unheard, Attempt: 2, Operation: 9, Permit: 3,
	Since: time.UnixMilli(1_800_000_000_000), Cell: "c", Cause: Silence, Reason: "r",
}

func TestReport(t *testing.T) {
	var b wire.Batch
	Report(&b, "t", 7, 5, 1, &example)
	if got := hex.EncodeToString(b.Bytes()); got != "0142177274000000000000000007000000000000000500000001170103020b090380c0e285e36801630673696c656e740172" {
		t.Errorf("the report is\n%s", got)
	}
	record := example.Append(nil)
	if got, rest, err := ParseProgress(append(record, 1)); err != nil || got != example || len(rest) != 1 {
		t.Errorf("it reads as %+v, %x, %v", got, rest, err)
	}
	for n := range record {
		if _, _, err := ParseProgress(record[:n]); err == nil {
			t.Errorf("%d bytes of it were read", n)
		}
	}
}

func FuzzParseProgress(f *testing.F) {
	f.Add(example.Append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		if p, _, err := ParseProgress(b); err == nil {
			if again, _, err := ParseProgress(p.Append(nil)); err != nil || again != p {
				t.Errorf("%+v reads as %+v, %v", p, again, err)
			}
		}
	})
}

func TestCauses(t *testing.T) {
	for _, c := range []struct{ got, want Cause }{
		{OfResult(4), Network}, {OfResult(11), "result-11"}, {OfResult(12), UnknownResult},
		{OfCode("4.05"), "4.05"}, {OfCode("2.05"), CommandFailed}, {OfCode(""), CommandFailed},
	} {
		if text, advice := c.got.Text(); c.got != c.want || !strings.HasPrefix(text, "The ") || advice == "" {
			t.Errorf("%s: %q, %q; want %s", c.got, text, advice, c.want)
		}
	}
}
