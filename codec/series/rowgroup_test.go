package series

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
)

func TestRowGroup(t *testing.T) {
	group := AppendGroup(nil, []Point{{Row: Row{Shape: 1, Values: []Number{Int(1)}}}, {Row: Row{Shape: 2, Values: []Number{Int(2), Int(3)}}}})
	if got := fmt.Sprintf("%x %x", group, SplitRows(nil, group)); got != "040208140310283c [0814 10283c]" {
		t.Errorf("the group and its rows are %s", got)
	}
	for length := range group {
		rows := SplitRows(nil, group[:length])
		if err := ParseRow(rows[len(rows)-1], new(Row)); (err == nil) != (length == 4) {
			t.Errorf("%d bytes: %v", length, err)
		}
	}
}

func FuzzRowGroup(f *testing.F) {
	f.Add([]byte{4, 2, 8, 20, 3, 16, 40, 60})
	f.Fuzz(func(t *testing.T, record []byte) {
		points := make([]Point, CountRows(record))
		for i, row := range SplitRows(nil, record) {
			if ParseRow(row, &points[i].Row) != nil {
				return
			}
		}
		again := SplitRows(nil, AppendGroup(nil, points))
		if !slices.EqualFunc(again, points, func(row []byte, p Point) bool { return bytes.Equal(row, p.Row.Append(nil)) }) {
			t.Errorf("%x has become %x", record, again)
		}
	})
}

func TestShortDecimalsEqualTheFormattedOnes(t *testing.T) {
	random, short := rand.New(rand.NewPCG(1, 1)), 0
	for range 100_000 {
		limit := int64(math.Pow10(1 + random.IntN(17)))
		v := float64(random.Int64N(2*limit)-limit) / math.Pow10(random.IntN(6))
		for size, v := range map[int]float64{32: float64(float32(v)), 64: v} {
			if got, ok := shortDecimal(v, size); ok {
				short++
				if want, _ := parseNumber(strconv.FormatFloat(v, 'e', -1, size)); got != want {
					t.Fatalf("%v with %d bits: got %v, want %v", v, size, got, want)
				}
			}
		}
	}
	if short < 50_000 {
		t.Errorf("only %d numbers were short", short)
	}
}
