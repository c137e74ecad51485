package shards

import (
	"bytes"
	"errors"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/suite"
)

// table is the state of a shard: class and key, and the value.
type table map[string]string

func (t table) Scan(_ ids.Shard, class wire.Class, from, to []byte, _ bool, f func(key, value []byte) bool) error {
	for _, k := range slices.Sorted(maps.Keys(t)) {
		key := k[1:]
		if k[0] != byte(class) || key < string(from) || len(to) > 0 && key >= string(to) {
			continue
		}
		if !f([]byte(key), []byte(t[k])) {
			break
		}
	}
	return nil
}

func (t table) write(b *wire.Batch) {
	_ = b.Each(func(w wire.Write) error {
		at := string([]byte{byte(w.Class)}) + string(w.Key)
		switch w.Kind {
		case wire.Put:
			t[at] = string(w.Value)
		case wire.DeleteRange:
			maps.DeleteFunc(t, func(k, _ string) bool {
				return k[0] == byte(w.Class) && k[1:] >= string(w.Key) && (len(w.Value) == 0 || k[1:] < string(w.Value))
			})
		}
		return nil
	})
}

// take makes t the state of another table as a member does, and answers how many records
// it was sent.
func (t table) take(there table, grain, most int) (sent int, err error) {
	next := place{class: wire.StateClasses[0]}
	for next.class != 0 {
		list, on, err := divide(there, 0, next, grain, most)
		if err != nil {
			return sent, err
		}
		if list, on, err = parseRanges(appendRanges(nil, list, on), next); err != nil {
			return sent, err
		}
		c, err := compare(t, 0, list)
		if err != nil {
			return sent, err
		}
		b := new(wire.Batch)
		for _, s := range c.other {
			b.DeleteRange(s.class, s.from, s.to)
		}
		for left := c.other; len(left) > 0; {
			part := new(wire.Batch)
			rest, _ := collect(there, 0, slices.Clone(left), part, most)
			if left, _, err = parseRecords(appendRecords(nil, rest, part), left); err != nil {
				return sent, err
			}
			b.Append(part)
			sent += part.Len()
		}
		t.write(b)
		next = on
	}
	return sent, nil
}

// someState has up to so many records, few keys and few values.
func someState(r *rand.Rand, most int) table {
	t := table{}
	classes := []wire.Class{wire.StateClasses[0], wire.ClassMeasurement, wire.StateClasses[len(wire.StateClasses)-1]}
	for range r.IntN(most + 1) {
		record := []byte{byte(classes[r.IntN(len(classes))])}
		for range r.IntN(5) {
			record = append(record, "abc"[r.IntN(3)])
		}
		t[string(record)] = "xyxy"[r.IntN(3):][:r.IntN(2)]
	}
	return t
}

// TestAStateBecomesAnother whatever both are and however they are cut.
func TestAStateBecomesAnother(t *testing.T) {
	suite.Integration(t)
	for seed := range uint64(1000) {
		r := rand.New(rand.NewPCG(seed, 0))
		here, there := someState(r, 40), someState(r, 40)
		if r.IntN(2) == 0 { // few differ
			here = maps.Clone(there)
			maps.Copy(here, someState(r, 3))
			for k := range someState(r, 3) {
				delete(here, k)
			}
		}
		grain, most := 1+r.IntN(40), 1+r.IntN(200)
		if _, err := here.take(there, grain, most); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if !maps.Equal(here, there) {
			t.Fatalf("seed %d: %q is not %q", seed, here, there)
		}
		if sent, err := here.take(there, grain, most); err != nil || sent != 0 {
			t.Fatalf("seed %d: of the same state %d records are sent, %v", seed, sent, err)
		}
	}
}

// TestADigestTellsRecordsApart, also those whose bytes are the same in a row.
func TestADigestTellsRecordsApart(t *testing.T) {
	seen := map[digest]int{}
	for i, records := range [][][2]string{
		{}, {{"", ""}}, {{"a", ""}}, {{"", "a"}}, {{"ab", "c"}}, {{"a", "bc"}}, {{"a", "b"}, {"c", ""}}, {{"a", ""}, {"b", "c"}}, {{"a", "b"}}, {{"a", "c"}},
	} {
		s := newSummer()
		for _, r := range records {
			s.add([]byte(r[0]), []byte(r[1]))
		}
		sum := s.sum()
		if other, there := seen[sum]; there {
			t.Errorf("states %d and %d have one digest", other, i)
		}
		seen[sum] = i
		if got := s.sum(); got != newSummer().sum() {
			t.Errorf("state %d is still there in the next digest", i)
		}
	}
}

func TestQuestions(t *testing.T) {
	for name, c := range map[string]struct {
		q    question
		want string
	}{
		"ranges": {question{shard: 5, session: 7, asks: askRanges, grain: 300, from: place{'M', []byte("ab")}}, "02" + "0005" + "0000000000000007" + "01" + "ac02" + "4d" + "6162"},
		"records": {question{shard: 5, session: 7, asks: askRecords, spans: []span{{'M', []byte("ab"), []byte("c")}, {'V', []byte{}, []byte{}}}},
			"02" + "0005" + "0000000000000007" + "02" + "4d" + "026162" + "0163" + "56" + "00" + "00"},
		"the end": {question{shard: 5, session: 7, asks: askEnd}, "02" + "0005" + "0000000000000007" + "03"},
	} {
		raw := c.q.append(nil)
		golden(t, name, raw, c.want)
		if got, err := parseQuestion(raw); err != nil || !reflect.DeepEqual(got, c.q) {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
		for n := range 12 {
			if _, err := parseQuestion(raw[:min(n, len(raw)-1)]); !errors.Is(err, ErrFrame) {
				t.Errorf("%s, cut at %d: %v", name, n, err)
			}
		}
	}
	for _, version := range []byte{1, 3} {
		_, err := parseQuestion([]byte{version, 0, 5, 0, 0, 0, 0, 0, 0, 0, 7, askEnd})
		if !errors.Is(err, ErrFrame) {
			t.Errorf("version %d: %v", version, err)
		}
	}
}

func TestRangesAndRecords(t *testing.T) {
	list := []digested{{span{'M', []byte("b"), []byte("c")}, digest{1}}, {span{'M', []byte("c"), []byte{}}, digest{2}}, {span{'V', nil, []byte{}}, digest{3}}}
	raw := appendRanges(nil, list, place{'V', []byte("x")})
	zeros := "000000000000000000000000000000"
	golden(t, "ranges", raw, "02"+"5678"+"4d"+"0163"+"01"+zeros+"4d"+"00"+"02"+zeros+"56"+"00"+"03"+zeros)
	got, next, err := parseRanges(raw, place{'M', []byte("b")})
	if err != nil || !reflect.DeepEqual(got, list) || next.class != 'V' || string(next.key) != "x" {
		t.Errorf("%+v, %+v, %v", got, next, err)
	}
	for n := range raw[:len(raw)-1] {
		if got, _, err := parseRanges(raw[:n], place{}); err == nil && len(got) == len(list) {
			t.Errorf("ranges cut at %d are whole", n)
		}
	}
	for name, bad := range map[string][]digested{
		"backwards":             {{span{'M', nil, []byte("c")}, digest{}}, {span{'M', nil, []byte("b")}, digest{}}},
		"a class again":         {{span{'M', nil, nil}, digest{}}, {span{'M', nil, nil}, digest{}}},
		"of the replica itself": {{span{wire.ClassRaft, nil, nil}, digest{}}},
	} {
		if _, _, err := parseRanges(appendRanges(nil, bad, place{}), place{'M', nil}); !errors.Is(err, ErrFrame) {
			t.Errorf("%s: %v", name, err)
		}
	}
	b := new(wire.Batch)
	b.Put('M', []byte("k"), []byte("v"))
	asked := []span{{class: 'M'}, {class: 'V', to: []byte("z")}}
	raw = appendRecords(nil, []span{{'V', []byte("x"), []byte("z")}}, b)
	golden(t, "records", raw, "01"+"0178"+"01"+"4d"+"016b"+"0176")
	left, part, err := parseRecords(raw, asked)
	if err != nil || len(left) != 1 || left[0].class != 'V' || string(left[0].from) != "x" || !bytes.Equal(part, b.Bytes()) {
		t.Errorf("%+v, %x, %v", left, part, err)
	}
	if _, _, err := parseRecords(raw, nil); !errors.Is(err, ErrFrame) {
		t.Errorf("more is left than was asked for: %v", err)
	}
	if _, _, err := divide(table{}, 0, place{class: wire.ClassRaft}, 1, 1); !errors.Is(err, ErrFrame) {
		t.Errorf("ranges of what is in no state: %v", err)
	}
}

func FuzzTransfer(f *testing.F) {
	f.Add([]byte{2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 7, 2, 'M', 0, 0})
	f.Add(appendRanges(nil, []digested{{span{class: 'M'}, digest{}}}, place{}))
	f.Fuzz(func(t *testing.T, data []byte) {
		if q, err := parseQuestion(data); err == nil {
			if again, err := parseQuestion(q.append(nil)); err != nil || !reflect.DeepEqual(again, q) {
				t.Errorf("%+v became %+v, %v", q, again, err)
			}
		}
		_, _, _ = parseRanges(data, place{class: 'M'})
		_, _, _ = parseRecords(data, []span{{class: 'M'}})
	})
}
