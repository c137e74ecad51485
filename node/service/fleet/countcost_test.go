package fleet

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/filter"
	"dormouse/node/api"
	"dormouse/node/service/credentials"
)

// recordsOf returns the number of records that a function reads.
func (f *countedFleet) recordsOf(read func()) int64 {
	synctest.Wait()
	f.counted.records.Store(0)
	read()
	return f.counted.records.Load()
}

func (f *countedFleet) commitFor(id ids.Object, write func(b *wire.Batch, key []byte)) {
	var b wire.Batch
	write(&b, wire.EndpointKey(id.Endpoint()))
	f.check(f.commit(f.env.Shards.OfObject(id), &b))
}

func TestTotalsAndPageNumbersReadOnlyTheShardOfThePage(t *testing.T) {
	inCountedFleet(t, func(t *testing.T, f *countedFleet) {
		const maxRecords = 5 * countedDevices / shards // several records for each device of one shard
		list := func(p api.Page) (found []ids.Object, total int64, cursor string) {
			page, err := f.Objects(t.Context(), filter.Selection{}, p)
			f.check(err)
			for _, m := range page.Items {
				found = append(found, m.ID)
			}
			return found, page.Total, page.Cursor
		}
		all, _, _ := list(api.Page{Size: 2 * countedDevices})
		_, _, middle := list(api.Page{Size: 2000})
		list(api.Page{Size: 1, Total: true})
		for first, p := range map[int]api.Page{
			0:    {Size: 10, Total: true},
			2000: {Size: 10, Total: true, Cursor: middle},
			3000: {Size: 10, Total: true, Skip: 3000},
			4290: {Size: 10, Skip: 4290},
		} {
			records := f.recordsOf(func() {
				found, total, _ := list(p)
				if !slices.Equal(found, all[first:first+10]) || p.Total && total != countedDevices+countedGroups {
					t.Errorf("%+v: got %v of %d, want %v", p, found, total, all[first:first+10])
				}
			})
			if records > maxRecords {
				t.Errorf("%+v took %d records, want at most %d", p, records, maxRecords)
			}
		}

		f.commitFor(slices.Max(f.devices), func(b *wire.Batch, key []byte) { b.Delete(wire.ClassRegistration, key) })
		_, total, _ := list(api.Page{Size: 1, Total: true})
		if total != countedDevices+countedGroups-1 {
			t.Errorf("the total is %d after a deletion", total)
		}
	})
}

func TestKeysAreCountedExactlyWithoutReadingUnchangedShards(t *testing.T) {
	inCountedFleet(t, func(t *testing.T, f *countedFleet) {
		for i, id := range f.devices {
			c := endpoint.Credentials{Endpoint: fmt.Sprint("meter-", i), Identity: fmt.Sprint("identity-", i), Key: []byte("key"), Serial: 1}
			f.commitFor(id, func(b *wire.Batch, key []byte) { b.Put(wire.ClassCredentials, key, c.Append(nil)) })
		}
		expect := func(filter string, devices, maxRecords int64) {
			t.Helper()
			records := f.recordsOf(func() {
				status, err := f.Keys().KeyStatus(t.Context(), credentials.RotationSelection{Filter: filter})
				if err != nil || status.Devices != devices {
					t.Errorf("%s: %d devices, want %d: %v", filter, status.Devices, devices, err)
				}
			})
			if records > maxRecords {
				t.Errorf("%s took %d records, want at most %d", filter, records, maxRecords)
			}
		}
		expect(platform.AllDevices, countedDevices, 1<<20) // loads the tables
		expect(platform.AllDevices, countedDevices, 0)
		expect("key:old", 0, 2*countedDevices)

		f.commitFor(f.members[0], func(b *wire.Batch, key []byte) { b.Delete(wire.ClassCredentials, key) })
		expect(platform.AllDevices, countedDevices-1, 2*countedDevices/shards)

		inGroup := fmt.Sprintf(`group:"District %d"`, countedGroups-1)
		expect(inGroup, countedMembers-1, 1<<20) // loads the tables
		expect(inGroup, countedMembers-1, countedDevices/4)
	})
}
