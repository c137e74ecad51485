package omameter

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"strings"
	"testing"
)

// fromHex reads hex in which T stands for the time 2026-01-01T00:00:00Z, 1767225600.
func fromHex(t testing.TB, text string) []byte {
	b, err := hex.DecodeString(strings.NewReplacer(" ", "", "T", "1a6955b900").Replace(text))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

var payloads = []struct{ name, hex, want string }{
	{"empty", "", "{0 0 [] 0 0 []}"},
	{"no news", "02", "{0 0 [] 0 0 []}"},
	{"empty array", "02 80", "{0 0 [] 0 0 []}"},
	{"one block", "02 83 19281a 01 83 T 190708 83 0c 00 19012c", "{10266 1 [{T 1800 [[12] [0] [300]]}] 0 0 []}"},
	{"two blocks", "02 83 19281a 01 82 83T190708810c 831a6955d5201907088107", "{10266 1 [{T 1800 [[12]]} {1767232800 1800 [[7]]}] 0 0 []}"},
	{"indefinite", "02 9f 19281a 03 9f 9f T 05 9f 9f0809ff 9f07ff ff ff ff ff", "{10266 3 [{T 5 [[8 9] [7]]}] 0 0 []}"},
	{"numbers", "02 83 19281c 02 83 T 01 84 24 fa41ad999a c48221187b 1bffffffffffffffff", "{10268 2 [{T 1 [[-5] [21.7] [1.23] [18446744073709551615]]}] 0 0 []}"},
	{"no blocks", "02 83 19281a 02 80", "{10266 2 [] 0 0 []}"},
	{"nothing due", "02 83 19281a 01", "{0 0 [] 0 0 []}"},
	{"no values", "02 83 19281a 01 83 T 01 80", "{10266 1 [] 0 0 []}"},
	{"state", "02 84 1869 01 T 01", "{0 0 [] 105 1 [{T 1 []}]}"},
	{"state, time first", "02 9f 1869 T 01 00 ff", "{0 0 [] 105 1 [{T 0 []}]}"},
	{"changes", "02 83 1869 02 82 83T011864 831a6955b93c0002", "{0 0 [] 105 2 [{T 1 [100]} {1767225660 0 [2]}]}"},
	{"nested entry", "02 83 1869 03 81 82 T 82 01 1864", "{0 0 [] 105 3 [{T 1 [100]}]}"},
	{"log of one number", "02 83 1869 03 81 82 T 1864", "{0 0 [] 105 3 [{T 100 []}]}"},
	{"empty log", "02 83 1869 02 80", "{0 0 [] 105 2 []}"},
}

func TestParse(t *testing.T) {
	for _, c := range payloads {
		b := fromHex(t, c.hex)
		p, err := Parse(b)
		if got := strings.ReplaceAll(fmt.Sprint(p), "1767225600", "T"); err != nil || got != c.want {
			t.Errorf("%s: %s, %v; want %s", c.name, got, err, c.want)
		}
		bare, err := Parse(bytes.TrimPrefix(b, []byte{cborMark}))
		if err != nil || fmt.Sprint(bare) != fmt.Sprint(p) {
			t.Errorf("%s, without the first byte: %v, %v; want %v", c.name, bare, err, p)
		}
		for n := 2; n < len(b); n++ {
			endsAfterInstance := n == 6 && b[1] == 0x83 && b[2] == 0x19
			if _, err := Parse(b[:n]); (err == nil) != endsAfterInstance {
				t.Errorf("%s, cut to %d bytes: %v", c.name, n, err)
			}
		}
	}
}

func TestParseRefusesOtherLayouts(t *testing.T) {
	for text, want := range map[string]string{
		"01 281a":                                         "a CBOR array",
		"02 83 1869 02 80 00":                             "no bytes after it",
		"02 83 1869":                                      "well-formed CBOR",
		"02 81 05":                                        "3 or 4 items",
		"02 818181818181 00":                              "at most 5 levels deep",
		"02 84 19281a 01 T 01":                            "[object, instance, blocks]",
		"02 83 1a00010000 01 80":                          "an object ID or an event code",
		"02 83 19281a 19ffff 80":                          "an instance",
		"02 83 19281a 01 05":                              "a block or a list",
		"02 83 19281a 01 84 T 01 01 8101":                 "a block [time, period, values]",
		"02 83 19281a 01 83 T 00 8101":                    "a period",
		"02 83 19281a 01 83 20 01 8101":                   "a time",
		"02 83 19281a 01 83 T 01 01":                      "a list of values",
		"02 83 19281a 01 83 T 01 8180":                    "a number as a value",
		"02 83 19281a 01 83 T 01 81f6":                    "finite numbers",
		"02 83 19281a 01 83 T 01 81f97e00":                "finite numbers",
		"02 83 19281a 01 83 1b0000003afff4417f 01 820101": "before the year 10000",
		"02 84 1869 02 01 01":                             "a current state",
		"02 84 1869 01 T 02":                              "a state from 0 to 1",
		"02 83 1869 04 80":                                "a log type",
		"02 83 1869 02 81 81 T":                           "an entry",
		"02 83 1869 02 81 82 T 1864":                      "a state from 0 to 1",
	} {
		_, err := Parse(fromHex(t, text))
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "use a decoder script") {
			t.Errorf("%s: %v; want %q", text, err, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, c := range payloads {
		f.Add(fromHex(f, c.hex))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		p, err := Parse(b)
		if (err != nil || p.Kind != 0) && p.Blocks != nil || p.Kind == 0 && p.Entries != nil {
			t.Fatalf("%v, %v", p, err)
		}
		for _, block := range p.Blocks {
			for i, v := range block.Values {
				if at := block.Time + int64(i)*block.Period; len(v) == 0 || block.Period < 1 || at < 0 || at > MaxTime {
					t.Fatalf("interval %d of %v", i, block)
				}
			}
		}
	})
}
