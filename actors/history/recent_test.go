package history

import (
	"encoding/hex"
	"testing"
)

func TestGoldenMarkWithOwnFrom(t *testing.T) {
	for want, m := range map[string]Mark{
		"20050000":   {Checked: true, Last: 5},
		"30050000":   {Checked: true, Last: 5, OwnFrom: 1},
		"2805000004": {Checked: true, Last: 5, OwnFrom: 4},
	} {
		got := m.Append(nil)
		parsed, err := ParseMark(got)
		if hex.EncodeToString(got) != want || err != nil || parsed != m {
			t.Errorf("%x, want %s; read as %+v, %v", got, want, parsed, err)
		}
	}
}
