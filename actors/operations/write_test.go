package operations

import (
	"fmt"
	"strings"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

func TestWritesKeepTheIndexes(t *testing.T) {
	const (
		record = "0000000000000007"
		device = "0000000000000003"
		index  = device + record
		ofA    = "61006f" + record
		ofB    = "62006f" + record
	)
	waits, ended := &Operation{ID: 7, Endpoint: 3, Status: Pending}, &Operation{ID: 7, Endpoint: 3, Status: Failed}
	for name, c := range map[string]struct {
		write func(*wire.Batch)
		want  []string // + is a put, - a deletion, ~ a deleted range
	}{
		"create":                {func(b *wire.Batch) { Create(b, "a", waits) }, []string{"+d" + index, "+w" + ofA, "+q" + index, "+o" + record}},
		"create for management": {func(b *wire.Batch) { Create(b, "", waits) }, []string{"+d" + index, "+q" + index, "+o" + record}},
		"create an ended one":   {func(b *wire.Batch) { Create(b, "", ended) }, []string{"+d" + index, "+o" + record}},
		"create unqueued":       {func(b *wire.Batch) { CreateUnqueued(b, "a", waits) }, []string{"+d" + index, "+w" + ofA, "+o" + record}},
		"save":                  {func(b *wire.Batch) { Save(b, waits) }, []string{"+o" + record}},
		"save an ended one":     {func(b *wire.Batch) { Save(b, ended) }, []string{"+o" + record, "-q" + index}},
		"move":                  {func(b *wire.Batch) { Move(b, "a", "b", 7) }, []string{"-w" + ofA, "+w" + ofB}},
		"move from management":  {func(b *wire.Batch) { Move(b, "", "b", 7) }, []string{"+w" + ofB}},
		"move to management":    {func(b *wire.Batch) { Move(b, "a", "", 7) }, []string{"-w" + ofA}},
		"delete":                {func(b *wire.Batch) { Delete(b, "a", 3, 7) }, []string{"-q" + index, "-o" + record, "-d" + index, "-w" + ofA}},
		"delete all":            {func(b *wire.Batch) { DeleteAll(b, "a", []ids.Operation{7}) }, []string{"-o" + record, "-w" + ofA}},
	} {
		var b wire.Batch
		c.write(&b)
		var got []string
		err := b.Each(func(w wire.Write) error {
			got = append(got, fmt.Sprintf("%c%c%x", " +-~"[w.Kind], w.Class, w.Key))
			return nil
		})
		if got, want := strings.Join(got, " "), strings.Join(c.want, " "); err != nil || got != want {
			t.Errorf("%s writes %s (%v), want %s", name, got, err, want)
		}
	}
}
