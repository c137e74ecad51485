package endpoint

import (
	"time"

	"github.com/cockroachdb/datadriven"

	"dormouse/actors/decoding"
	"dormouse/codec/wire"
	"dormouse/internal/domain/decoder"
)

// jobs visits the values that wait for decoders, and dead letters.
func (w *world) jobs(visit func(decoding.Place, decoding.Job) bool) {
	w.start()
	_ = w.store.Scan(w.shard.ID, wire.ClassDecoding, nil, nil, false, func(key, value []byte) bool {
		p, err := decoding.ParsePlace(key)
		if err != nil {
			w.t.Fatal(err)
		}
		j, err := decoding.ParseJob(value)
		if err != nil {
			w.t.Fatal(err)
		}
		return visit(p, j)
	})
}

func (w *world) showDecoding() {
	w.jobs(func(p decoding.Place, j decoding.Job) bool {
		state := "waits"
		if p.Dead {
			state = "dead"
		}
		w.printf("%s for %s at %s: %s %x, %d calls failed %q", state, p.Decoder, p.Due.UTC().Format(time.TimeOnly), j.Path, j.Value, j.Tried, j.Failure)
		return true
	})
}

// decoded plays the decoder.
func (w *world) decoded(d *datadriven.TestData, done func(error)) {
	var first *decoding.Place
	var at time.Time
	w.jobs(func(p decoding.Place, j decoding.Job) bool {
		first, at = &p, j.At
		return false
	})
	if first == nil {
		w.t.Fatalf("%s: nothing waits", d.Pos)
	}
	ev := &Decoded{At: *first, Reply: done}
	if d.MaybeScanArgs(w.t, "failed", &ev.Failure); ev.Failure == "" {
		a, err := decoder.ParseAnswer([]byte(d.Input), w.e.id.Object(), at)
		if err != nil {
			w.t.Fatal(err)
		}
		ev.Answer = &a
	}
	w.handle(ev)
	if d.HasArg("twice") { // by the leader before, whose answer comes late
		w.handle(ev)
	}
}
