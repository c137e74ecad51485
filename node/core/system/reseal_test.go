package system

import (
	"bytes"
	"errors"
	"testing"

	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/persistence/seal"
)

type safe struct{ Code, Spare []byte }

var safes = NewKind[safe]("safe", access.DeviceAdmin, 10, nil).WithSealedFields(func(tenant string, d *Defined[safe]) []SealedField {
	return []SealedField{{Value: &d.Record.Code, Place: []byte(tenant + d.Name)}, {Value: &d.Record.Spare, MayBeLost: true}}
})

// markingSealer has the current key "new" and the older key "old". It puts the key and the associated data before a text.
type markingSealer struct{ onOpen func() }

func (markingSealer) Current(sealed []byte) bool { return bytes.HasPrefix(sealed, []byte("new ")) }

func (markingSealer) Seal(_, text, data []byte) []byte {
	return []byte("new " + string(data) + string(text))
}

func (s markingSealer) Open(_, sealed, data []byte) ([]byte, error) {
	s.onOpen()
	text, found := bytes.CutPrefix(sealed, []byte("old "+string(data)))
	if !found {
		return nil, seal.ErrKey
	}
	return text, nil
}

func TestResealGivesDeclaredFieldsTheCurrentKey(t *testing.T) {
	g, _ := newGroupWithSign(t)
	put := func(name, code string) {
		_, err := safes.Put(t.Context(), g, NodeIn("acme"), name, safe{[]byte(code), []byte("lost")}, 0)
		if err != nil {
			t.Fatal(err)
		}
	}
	expect := func(wantCount int, wantErr error, wantCode string) {
		t.Helper()
		count, err := g.Reseal(t.Context())
		d, _, _ := safes.Get(g, "acme", "b")
		if count != wantCount || !errors.Is(err, wantErr) || string(d.Record.Code) != wantCode || string(d.Record.Spare) != "lost" {
			t.Errorf("got %d, %v and the record %q", count, err, d.Record)
		}
	}
	put("b", "old acmeb1")
	g.o.Door.Env.Seal = markingSealer{func() { put("b", "old acmeb2") }}
	expect(1, api.ErrConflict, "old acmeb2") // the concurrent edit has kept the older key

	g.o.Door.Env.Seal = markingSealer{func() {}}
	expect(1, nil, "new acmeb2")
	expect(0, nil, "new acmeb2")

	put("a", "lost")
	put("b", "old acmeb3")
	expect(1, seal.ErrKey, "new acmeb3")
}
