package recovery_test

import (
	"slices"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/records"
)

// addRow declares a new kind of record for each device, which an erasure concerns or not.
func (w *world) addRow(kind string, erase records.Fate) {
	on := records.On{
		records.Delete: {Fate: records.Drop}, records.Erase: {Fate: erase, Code: "notes"}, records.Recover: {Fate: records.Copy},
	}
	row := records.Row{Name: kind, Class: wire.ClassMeta, Kind: kind, Key: records.DeviceFirst, On: on}
	w.Env.Records = records.NewTable(append(slices.Clone(w.Env.Records.Rows()), row))
}

func TestANewRowIsDeletedAndRecoveredWithoutFurtherCode(t *testing.T) {
	inWorld(t, func(w *world) {
		w.addRow("note ", records.Keep)
		w.addRow("photo ", records.Drop)
		plain, erased, neighbour := w.add(meter("plain")), w.add(meter("erased")), w.add(meter("neighbour"))
		keyOf := func(kind string, id ids.Object) []byte { return append(id.Append([]byte(kind)), 1) }
		stored := func() (values []string) {
			for _, id := range []ids.Object{plain, erased, neighbour} {
				for _, kind := range []string{"note ", "photo "} {
					value, _, err := w.Store.Get(w.Env.Shards.OfObject(id), wire.ClassMeta, keyOf(kind, id), nil)
					w.step(err)
					values = append(values, string(value))
				}
			}
			return values
		}
		for _, id := range []ids.Object{plain, erased, neighbour} {
			w.Store.Put(w.Env.Shards.OfObject(id), wire.ClassMeta, keyOf("note ", id), []byte("n"))
			w.Store.Put(w.Env.Shards.OfObject(id), wire.ClassMeta, keyOf("photo ", id), []byte("p"))
		}
		w.backUp()
		w.eraseUntil(erased, time.Now())
		w.remove(plain)
		w.remove(erased)
		w.equal("after the deletion", stored(), []string{"", "", "", "", "n", "p"})
		w.run(w.job(), all)
		w.equal("after the recovery", stored(), []string{"n", "p", "n", "", "n", "p"})
	})
}
