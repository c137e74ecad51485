package provision

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"runtime"
	"strings"
	"testing"

	"dormouse/internal/domain/tabletext"
	"dormouse/internal/testkit/suite"
)

const largeHeader = "endpoint id;securityMode;lwm2m psk_id;lwm2m psk_key;registrationLifetime;bindingMode;NAME;comment\r\n"

// badLines are ten kinds of fault, by what is made of line i.
var badLines = []struct {
	line func(i int) string
	want string
}{
	{func(i int) string { return fmt.Sprintf("b%d;PSK;b%d;00zz;;;;", i, i) }, "lwm2m psk_key must contain only hex digits"},
	{func(i int) string { return fmt.Sprintf("b%d;PSK;b%d;000;;;;", i, i) }, "lwm2m psk_key has an odd number of hex digits"},
	{func(i int) string { return fmt.Sprintf("b%d;;;;;;;", i) }, "securityMode is missing"},
	{func(i int) string { return fmt.Sprintf("b%d;NO_SEC;b%d;;;;;", i, i) }, "lwm2m psk_id must not be specified for the security mode NO_SEC"},
	{func(int) string { return "first;NO_SEC;;;;;;" }, "endpoint id is already used in line 2"},
	{func(i int) string { return fmt.Sprintf("b%d;NO_SEC;;;;UX;;", i) }, "bindingMode must be U, UQ or T"},
	{func(i int) string { return fmt.Sprintf("b%d;NO_SEC;;;1h;;;", i) }, "registrationLifetime must be a whole number of seconds from 0 to 4294967295"},
	{func(i int) string { return fmt.Sprintf("b%d;NO_SEC;;;;;\"a\" b;", i) }, tabletext.AfterQuote},
	{func(i int) string { return fmt.Sprintf("b%d;NO_SEC;;;;;;;", i) }, "has too many columns: it has 9, but the header has 8"},
	{func(i int) string { return fmt.Sprintf("b%d;NO_SEC;;;;;\"a\"b;", i) }, tabletext.AfterQuote},
}

func goodLine(i int) string {
	return fmt.Sprintf("urn:dev:os:4200-%08d;PSK;meter-%08d;%032x;86400;U;N %d;shed", i, i, i, i)
}

// largeFile is a file of 10 MB with lines from 2 to most; wrong has the faults
// by line.
func largeFile(most int, seed uint64) (file []byte, wrong map[int]string) {
	random := rand.New(rand.NewPCG(seed, 0))
	wrong = map[int]string{}
	var b bytes.Buffer
	b.WriteString(largeHeader + "first;NO_SEC;;;;;;\r\n")
	for i := 3; i <= most; i++ {
		line := goodLine(i)
		if i%100 == 0 {
			kind := badLines[i/100%len(badLines)]
			line, wrong[i] = kind.line(i), kind.want
		} else if random.IntN(10) == 0 {
			line += strings.Repeat("!", random.IntN(3))
		}
		b.WriteString(line + "\r\n")
	}
	return b.Bytes(), wrong
}

// TestLargeFile: each of 100 000 lines, 1000 of them wrong in one of ten ways.
func TestLargeFile(t *testing.T) {
	suite.Integration(t)
	const most = 100_001
	file, wrong := largeFile(most, 1)
	if len(wrong) != 1000 || len(file) < 9_700_000 {
		t.Fatalf("%d bytes, %d bad lines", len(file), len(wrong))
	}
	r, err := NewReader(bytes.NewReader(file), Options{})
	if err != nil || len(r.Unknown()) != 1 {
		t.Fatal(err)
	}
	number := 1
	for ; ; number++ {
		line, err := r.Next()
		if err == io.EOF {
			break
		}
		if err != nil || line.Number != number+1 {
			t.Fatalf("line %d behind %d, %v", line.Number, number, err)
		}
		if want := wrong[line.Number]; want != "" {
			if len(line.Faults) != 1 || line.Faults[0].Error() != want {
				t.Errorf("line %d: %v, want %s", line.Number, line.Faults, want)
			}
			continue
		}
		d := line.Device
		if line.Number > 2 && (line.Faults != nil || d.Endpoint != fmt.Sprintf("urn:dev:os:4200-%08d", line.Number) || d.PSKID != fmt.Sprintf("meter-%08d", line.Number) || d.PSKKey.Len() != 16) {
			t.Fatalf("line %d: %+v, %v", line.Number, d, line.Faults)
		}
	}
	if number != most {
		t.Errorf("%d lines", number)
	}
}

func BenchmarkReader(b *testing.B) {
	file, _ := largeFile(100_001, 1)
	b.SetBytes(int64(len(file)))
	b.ReportAllocs()
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	lines := 0
	for b.Loop() {
		r, err := NewReader(bytes.NewReader(file), Options{})
		if err != nil {
			b.Fatal(err)
		}
		for err == nil {
			if _, err = r.Next(); err == nil {
				lines++
			}
		}
		if err != io.EOF {
			b.Fatal(err)
		}
	}
	runtime.ReadMemStats(&after)
	b.ReportMetric(float64(lines)/b.Elapsed().Seconds(), "lines/s")
	b.ReportMetric(float64(after.Mallocs-before.Mallocs)/float64(lines), "allocs/line")
}

func BenchmarkParse(b *testing.B) {
	body := []byte(strings.NewReplacer(`"lwm2mPskId":"i"`, `"lwm2mPskId":"i","lwm2mPskKey":"00"`, `"bootstrapPskId":"bi"`, `"bootstrapPskId":"bi","bootstrapPskKey":"00"`).Replace(everythingJSON))
	b.ReportAllocs()
	for b.Loop() {
		if _, _, err := Parse(body, Rules{}); err != nil {
			b.Fatal(err)
		}
	}
}

func BenchmarkRecord(b *testing.B) {
	d := everything()
	record := d.AppendRecord(nil)
	b.ReportMetric(float64(len(record)), "B/record")
	b.ReportAllocs()
	for b.Loop() {
		d, err := ParseRecord(record)
		if err != nil {
			b.Fatal(err)
		}
		record = d.AppendRecord(record[:0])
	}
}
