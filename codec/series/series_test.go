package series

import (
	"encoding/hex"
	"encoding/json"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strconv"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/testkit/seedtest"
)

func number(t testing.TB, text string) Number {
	t.Helper()
	n, err := ParseNumber(text)
	if err != nil {
		t.Fatalf("%q: %v", text, err)
	}
	return n
}

// Numbers keep their value to the last digit that 64 bits have, and are read again.
func TestNumbers(t *testing.T) {
	for _, c := range []struct{ text, want, stored string }{
		{"0", "0", "00"},
		{"-0.0", "0", "00"},
		{"21.7", "21.7", "f521"},
		{"21.70", "21.7", "f521"},
		{"-0.05", "-0.05", "5c"},
		{"1e3", "1000", "a09c01"},
		{"1.5E-3", "0.0015", "b002"},
		{"52.520008", "52.520008", "a6abeff403"},
		{"9223372036854775807", "9223372036854775807", "12007fffffffffffffff"},
		{"-9223372036854775808", "-9223372036854775808", "12008000000000000000"},
		{"18446744073709551615", "18446744073709551615", "08ffffffffffffffff"},
		{"3.141592653589793", "3.141592653589793", "09400921fb54442d18"},
		{"1e300", "1e+300", "097e37e43c8800759c"},
		{"0.000000000001", "1e-12", "093d719799812dea11"},
		{"123456789012345678901234567890", "1.2345678901234568e+29", "0945f8ee90ff6c373e"},
	} {
		n := number(t, c.text)
		stored := n.Append(nil)
		back, rest, err := cutNumber(stored)
		if n.String() != c.want || err != nil || len(rest) > 0 || back != n {
			t.Errorf("%s: %s, stored %x, read %v %v", c.text, n, stored, back, err)
		}
		if got := hex.EncodeToString(stored); got != c.stored {
			t.Errorf("%s is stored as %s, want %s", c.text, got, c.stored)
		}
		var again Number
		if text, err := json.Marshal(n); err != nil || json.Unmarshal(text, &again) != nil || again != n {
			t.Errorf("%s is %v behind its JSON", c.text, again)
		}
		if v, err := strconv.ParseFloat(c.text, 64); err != nil || n.Float64() != v {
			t.Errorf("%s as a float: %v, want %v", c.text, n.Float64(), v)
		}
	}
	for _, bad := range []string{"", "-", ".5", "1.", "1e", "0x10", "NaN", "Inf", "1_000", "010", "-01", "1,5", " 1", "1e999"} {
		if n, err := ParseNumber(bad); err == nil {
			t.Errorf("%q was read as %v", bad, n)
		}
	}
}

// A float of 32 bits is the decimal that the device had, one of 64 bits is itself.
func TestFloats(t *testing.T) {
	for _, c := range []struct {
		v    float64
		want string
	}{{float64(float32(21.7)), "21.7"}, {21.7, "21.7"}, {float64(float32(12345678e3)), "12345677824"}, {1.0 / 3, "0.3333333333333333"}, {math.SmallestNonzeroFloat64, "5e-324"}} {
		n, err := Float(c.v)
		if err != nil || n.String() != c.want {
			t.Errorf("%v: %v %v, want %s", c.v, n, err, c.want)
		}
	}
	for _, v := range []float64{math.NaN(), math.Inf(1), math.Inf(-1)} {
		if n, err := Float(v); err == nil {
			t.Errorf("%v was read as %v", v, n)
		}
	}
}

func randomNumber(r *rand.Rand) Number {
	switch r.IntN(6) {
	case 0:
		return Int(int64(r.Uint64()))
	case 1:
		return Uint(r.Uint64())
	case 2:
		n, err := Float(math.Float64frombits(r.Uint64() &^ (1 << 62)))
		if err != nil {
			return Int(0)
		}
		return n
	}
	return reduced(r.Int64N(1e6)-5e5, uint8(r.IntN(4)))
}

func randomPoints(r *rand.Rand) []Point {
	shapes := []Row{
		{Shape: 1, Values: make([]Number, 2)}, {Shape: 7, Values: make([]Number, 1)}, {Shape: 2},
		{Inline: []byte("a shape"), Values: make([]Number, 3)}, {Inline: []byte("another"), Values: make([]Number, 3)},
	}[:1+r.IntN(5)]
	now, n := r.Int64N(1<<44), uint16(0)
	points := make([]Point, 1+r.IntN(200))
	for i := range points {
		row := shapes[r.IntN(len(shapes))]
		row.Values = make([]Number, len(row.Values))
		for v := range row.Values {
			row.Values[v] = randomNumber(r)
		}
		if r.IntN(20) == 0 {
			row.Other = []byte(`{"deviceTime":` + strconv.Itoa(i) + `}`)
		}
		if r.IntN(3) == 0 {
			row.Device = 1 + r.Int64N(1<<42)
		}
		if d := r.Int64N(3) * r.Int64N(1e6); d > 0 || i == 0 {
			now, n = now+d, 0
		} else {
			n++
		}
		points[i] = Point{now, n, row}
	}
	return points
}

// What is packed comes out again, row for row.
func TestChunksKeepAll(t *testing.T) {
	seed := seedtest.Next(t)
	r := rand.New(rand.NewPCG(seed, 1))
	for range 300 {
		points := randomPoints(r)
		chunk := AppendChunk(nil, points)
		got, err := ParseChunk(chunk, points[0].Time, nil)
		if err != nil || len(got) != len(points) {
			t.Fatalf("seed %d: %d of %d points, %v", seed, len(got), len(points), err)
		}
		for i := range got {
			var one Row
			if err := ParseRow(points[i].Append(nil), &one); err != nil {
				t.Fatalf("seed %d: the row by itself: %v", seed, err)
			}
			if got[i].Time != points[i].Time || got[i].N != points[i].N || !sameRow(&got[i].Row, &points[i].Row) || !sameRow(&one, &points[i].Row) {
				t.Fatalf("seed %d, point %d:\n%+v\n%+v\n%+v", seed, i, got[i], points[i], one)
			}
		}
		for cut := range len(chunk) {
			if _, err := ParseChunk(chunk[:cut], 0, nil); err == nil {
				t.Fatalf("seed %d: %d of %d bytes were read", seed, cut, len(chunk))
			}
			if cut > 50 {
				break
			}
		}
	}
}

// A part of a chunk is that part of the whole chunk.
func TestChunkBetween(t *testing.T) {
	for seed := range uint64(300) {
		r := rand.New(rand.NewPCG(seed, 1))
		points := randomPoints(r)
		chunk, first := AppendChunk(nil, points), points[0].Time
		from, to := points[r.IntN(len(points))].Time+r.Int64N(2), points[r.IntN(len(points))].Time+r.Int64N(2)
		want, err := ParseChunk(chunk, first, nil)
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		want = slices.DeleteFunc(want, func(p Point) bool { return p.Time < from || p.Time >= to })
		spare := randomPoints(r)
		if seed%2 == 0 {
			spare = nil
		}
		got, err := ParseChunkInto(spare, chunk, first, from, to, nil)
		if err != nil || len(got) != len(want) || len(got) > 0 && !reflect.DeepEqual(got, want) {
			t.Fatalf("seed %d: %d rows, %v; want %d equal ones", seed, len(got), err, len(want))
		}
	}
}

func sameRow(a, b *Row) bool {
	return a.Shape == b.Shape && a.Device == b.Device && string(a.Inline) == string(b.Inline) && string(a.Other) == string(b.Other) && (a.Other == nil) == (b.Other == nil) &&
		(len(a.Values) == 0 && len(b.Values) == 0 || reflect.DeepEqual(a.Values, b.Values))
}

// The bytes of a year are read in ten years' time.
func TestGoldenBytes(t *testing.T) {
	s := Shape{"c8y_Temp", []Series{{"c8y_Temp", "T", "C"}, {"c8y_Temp", "H", "%"}}, `{"a":1}`}
	points := []Point{
		{1700000000000, 0, Row{Shape: 1, Values: []Number{number(t, "21.7"), Int(40)}}},
		{1700000300000, 0, Row{Shape: 1, Values: []Number{number(t, "21.9"), Int(41)}, Other: []byte("{}")}},
		{1700000600000, 1, Row{Shape: 1, Values: []Number{number(t, "22"), Int(41)}}},
	}
	k := Key{ids.Object(0x0102030405060708), points[2].Time, 1}
	for _, c := range []struct {
		name, want string
		got        []byte
	}{
		{"shape", "01086338795f54656d7002086338795f54656d7001540143000148012507" + "7b2261223a317d", s.Append(nil)},
		{"row", "08f521a006", points[0].Append(nil)},
		{"row with a member of its own", "09027b7d9d22b406", points[1].Append(nil)},
		{"chunk", "010204c0cf2400030000010301010204" + "01027b7d00" + "0501b2030402" + "0400500200", AppendChunk(nil, points)},
		{"key", "000506" + "2f01020304050607080fee8fc00001", k.Append(nil, 5)},
	} {
		if got := hex.EncodeToString(c.got); got != c.want {
			t.Errorf("%s:\n%s, want\n%s", c.name, got, c.want)
		}
	}
	back, err := ParseShape(s.Append(nil))
	if err != nil || !back.Equal(&s) {
		t.Errorf("the shape is read as %+v, %v", back, err)
	}
}

func TestKeys(t *testing.T) {
	seed := seedtest.Next(t)
	r := rand.New(rand.NewPCG(seed, 1))
	var last []byte
	for i := range 1000 {
		k := Key{ids.Object(r.Uint64()), r.Int64N(MaxTime + 1), uint16(r.Uint32())}
		back, tenant, err := ParseKey(k.Append(nil, Tenant(i)))
		if err != nil || back != k || tenant != Tenant(i) {
			t.Fatalf("seed %d: %+v is read as %+v of %d, %v", seed, k, back, tenant, err)
		}
		if back, ok := ParseID(k.ID()); !ok || back != k || len(k.ID()) != 22 {
			t.Fatalf("seed %d: the ID %s of %+v is %+v", seed, k.ID(), k, back)
		}
		k.Device = 5
		key := k.Append(nil, 1)
		other, _, _ := ParseKey(last)
		if last != nil && BucketOf(other.Time) == BucketOf(k.Time) && (string(last) < string(key)) != (other.Compare(k) < 0) {
			t.Fatalf("seed %d: keys are out of order", seed)
		}
		last = key
	}
	for _, id := range []string{"", "12345", "Qm9vb29vb29vb29vb29vbw==", "not an ID at all......"} {
		if k, ok := ParseID(id); ok {
			t.Errorf("%q is read as %+v", id, k)
		}
	}
}

func FuzzParseChunk(f *testing.F) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 10 {
		f.Add(AppendChunk(nil, randomPoints(r)))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		points, err := ParseChunk(data, 0, nil)
		if err != nil {
			return
		}
		again, err := ParseChunk(AppendChunk(nil, points), 0, nil)
		if err != nil || !reflect.DeepEqual(points, again) {
			t.Fatalf("%+v\nis read again as\n%+v, %v", points, again, err)
		}
	})
}

func FuzzParseRow(f *testing.F) {
	f.Add([]byte{4, 0xf5, 0x21})
	f.Fuzz(func(t *testing.T, data []byte) {
		var r, again Row
		if ParseRow(data, &r) != nil {
			return
		}
		if err := ParseRow(r.Append(nil), &again); err != nil || !sameRow(&r, &again) {
			t.Fatalf("%+v is read again as %+v, %v", r, again, err)
		}
	})
}

func FuzzParseNumber(f *testing.F) {
	f.Add("21.7")
	f.Add("-1e-5")
	f.Fuzz(func(t *testing.T, text string) {
		n, err := ParseNumber(text)
		if err != nil {
			return
		}
		if !json.Valid(n.AppendText(nil)) {
			t.Fatalf("%q is written as %s, which is no JSON", text, n)
		}
		if again, err := ParseNumber(n.String()); err != nil || again != n {
			t.Fatalf("%q: %s is read again as %v, %v", text, n, again, err)
		}
	})
}

// A regular series takes at most 4 bytes a value.
func BenchmarkChunk(b *testing.B) {
	r := rand.New(rand.NewPCG(1, 2))
	points := make([]Point, MaxChunk)
	value := int64(215)
	for i := range points {
		value += r.Int64N(7) - 3
		points[i] = Point{1700000000000 + int64(i)*300000 + r.Int64N(900), 0, Row{Shape: 1, Values: []Number{reduced(value, 1)}}}
	}
	var chunk []byte
	for b.Loop() {
		chunk = AppendChunk(chunk[:0], points)
	}
	b.ReportMetric(float64(len(chunk))/MaxChunk, "B/value")
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/MaxChunk, "ns/value")
}

func TestReports(t *testing.T) {
	at := Key{ids.Object(9), 1700000000000, 3}
	r := Report{"c8y_Smoke", "smoke, again", at.At(), at.At().Add(1000000), []byte(`{"where":"kitchen"}`)}
	event := Event{r, &File{"a.jpg", "image/jpeg", 123456, 7}, 9, time.Time{}}
	alarm := Alarm{r, Major, Acknowledged, 12, at, at.Time + 5000, Announced{}, 0, time.Time{}}
	for name, c := range map[string]struct {
		stored []byte
		golden string
	}{
		"event": {event.Append(nil), "0101096338795f536d6f6b650c736d6f6b652c20616761696e80a0abfef96282a0abfef962" +
			"01137b227768657265223a226b69746368656e227d" + "021c05612e6a70670a696d6167652f6a706567c0c4070000000000000007" + "03080000000000000009"},
		"alarm": {alarm.Append(nil), "0102096338795f536d6f6b650c736d6f6b652c20616761696e80a0abfef96282a0abfef962" +
			"02020c80d095ffbc310388f795ffbc31" + "01137b227768657265223a226b69746368656e227d"},
		"moved": {AppendMoved(nil, at), "010380d095ffbc3103"},
	} {
		if got := hex.EncodeToString(c.stored); got != c.golden {
			t.Errorf("%s is stored as\n%s, want\n%s", name, got, c.golden)
		}
		e, a, moved, err := ParseReport(at, c.stored)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		var again []byte
		switch {
		case e != nil:
			again = e.Append(nil)
		case a != nil:
			again = a.Append(nil)
		case *moved == at:
			again = AppendMoved(nil, *moved)
		}
		if string(again) != string(c.stored) {
			t.Errorf("%s is read as %+v %+v %+v", name, e, a, moved)
		}
		for cut := range c.stored {
			_, _, _, _ = ParseReport(at, c.stored[:cut]) // and no panic
		}
	}
}
