package words

import (
	"slices"
	"testing"
)

func TestAlignDecimals(t *testing.T) {
	for _, c := range []struct{ cells, want []string }{
		{[]string{"1", "20 l", ""}, []string{"1", "20 l", ""}},
		{[]string{"1.25 l", Decimal(-12345) + "\u00a0l", "0.5", "none", "1e+20"}, []string{"1.25 l", "−12\u202f345.00\u00a0l", "0.50", "none", "1e+20"}},
		{[]string{"0.0000123", "7"}, []string{"0.0000123", "7.000"}},
	} {
		AlignDecimals(c.cells, func(cell *string) *string { return cell })
		if !slices.Equal(c.cells, c.want) {
			t.Errorf("got %q, want %q", c.cells, c.want)
		}
	}
}
