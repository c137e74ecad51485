package backup

import (
	"fmt"
	"maps"
	"reflect"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/nodeenv"
	"dormouse/actors/session"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/seedtest"
	"dormouse/persistence/archive"
	"dormouse/persistence/store"
)

type lastProgress struct{ done, total int64 }

func (p *lastProgress) Update(done, total int64) { *p = lastProgress{done, total} }

// restoredRecords restores a backup, and returns the records of the device shards without their random message IDs.
func restoredRecords(t *testing.T, b *archive.Backup, o RestoreOptions) (map[string]string, Restored) {
	var progress lastProgress
	o.Dir, o.Progress = t.TempDir(), &progress
	counts, records := must(Restore(t.Context(), b, o)), map[string]string{}
	if progress.done != progress.total || progress.total != o.Bytes(b.Manifest) {
		t.Errorf("the progress of part %v ends at %+v", o.Part, progress)
	}
	s := must(store.Open(store.Options{Dir: o.Dir, BallastBytes: -1}))
	defer s.Close()
	for shard := range ids.Shard(s.Shards()) {
		for _, class := range wire.StateClasses {
			check(s.Scan(shard, class, nil, nil, false, func(key, value []byte) bool {
				if !o.holds(shard) {
					t.Errorf("part %v has a record of class %c in shard %d", o.Part, class, shard)
				}
				if class == wire.ClassContact {
					var c endpoint.Contact
					check(c.Parse(value))
					c.MessageID = 0
					value = c.Append(nil)
				}
				records[fmt.Sprintf("%d %c %x", shard, class, key)] = string(value)
				return true
			}))
		}
	}
	return records, counts
}

// The backup lacks all claims and the right Connection IDs, and has several chunks of keys in each shard.
func TestPartsAddUpToTheWhole(t *testing.T) {
	p, random := newPair(t), seedtest.Rand(t)
	for n := range 60 {
		shard, key := ids.Shard(n%2), wire.EndpointKey(ids.Endpoint(n+1))
		s := session.Session{Secrets: dtlsrec.Secrets{Suite: 0xc0a8, KeyBlock: make([]byte, 40)}, HasLocal: true}
		s.Local = p.store.Key().NewCID(ids.Shard(random.IntN(2)), random.Uint32())
		secret := testRing.Seal(nil, s.AppendSecret(nil), nodeenv.SealPlace(wire.ClassContact, key))
		c := endpoint.Contact{Secured: true, Session: s.AppendState(nil), SecretApart: n%3 > 0}
		if !c.SecretApart {
			c.Secret = secret
		} else if n%3 == 1 { // otherwise the secret is lost, and the session is dropped
			p.put(shard, wire.ClassSecret, key, secret)
		}
		p.put(shard, wire.ClassContact, key, c.Append(nil))
		p.put(s.Local.Shard(), wire.ClassCID, s.Local[:], []byte("outdated"))
		credentials := endpoint.Credentials{Endpoint: fmt.Sprint("meter-", n), Identity: fmt.Sprint("identity-", n%45), Key: testRing.Seal(nil, make([]byte, 40<<10), nil)}
		p.put(shard, wire.ClassCredentials, key, credentials.Append(nil))
		p.put(shard, wire.ClassValue, key, nil)
	}
	b, o := p.backup(t), RestoreOptions{Ring: testRing, Now: time.Now()}
	want, wantCounts := restoredRecords(t, b, o)
	got, gotCounts := map[string]string{}, Restored{}
	for number := 1; number <= 3; number++ { // the third part has only the system group
		o.Part = Part{Number: number, Count: 3}
		records, counts := restoredRecords(t, b, o)
		maps.Copy(got, records)
		gotCounts = gotCounts.withPart(counts)
	}
	if !maps.Equal(got, want) || !reflect.DeepEqual(gotCounts, wantCounts) || !reflect.DeepEqual(gotCounts, Restored{Sessions: 40, SessionsDropped: 20}) {
		t.Errorf("the parts have %d records and %+v; the whole has %d records and %+v", len(got), gotCounts, len(want), wantCounts)
	}
}
