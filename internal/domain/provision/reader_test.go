package provision

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"dormouse/internal/domain/tabletext"
)

// readAll reads a file to its end and writes each line as "3 urn:e", or
// "3 column reason; reason".
func readAll(t *testing.T, r io.Reader, o Options) (list []string, end error) {
	t.Helper()
	reader, err := NewReader(r, o)
	if err != nil {
		return nil, err
	}
	for {
		line, err := reader.Next()
		if err != nil {
			if again, twice := reader.Next(); twice == nil || line.Faults != nil {
				t.Errorf("behind the end: lines %d and %d, %v", again.Number, line.Number, line.Faults)
			}
			return list, err
		}
		if line.Faults == nil {
			list = append(list, fmt.Sprint(line.Number, " ", line.Device.Endpoint))
			continue
		}
		text := line.Faults.Error()
		list = append(list, fmt.Sprint(line.Number, " ", text))
	}
}

// expect reads a file in one piece, and byte by byte.
func expect(t *testing.T, file string, want ...string) {
	t.Helper()
	for _, r := range []io.Reader{strings.NewReader(file), iotest.OneByteReader(strings.NewReader(file)), iotest.DataErrReader(strings.NewReader(file))} {
		if got, err := readAll(t, r, Options{}); err != io.EOF || !slices.Equal(got, want) {
			t.Errorf("%.300q\n got %q, %v\nwant %q", file, got, err, want)
		}
	}
}

func TestDelimitersAndOrder(t *testing.T) {
	for _, delimiter := range []string{",", ";", "\t"} {
		for _, end := range []string{"\n", "\r\n"} {
			for _, mark := range []string{"", "\xef\xbb\xbf"} {
				rows := [][]string{{"SECURITYMODE", "unknown, x", "Endpoint ID", "Registrationlifetime", "name"}, {"NO_SEC", "1", "e1", "", "a b"}, {" no_sec ", "", " e2", "\"300\"", "\"x,;\ty\""}}
				if delimiter == "," {
					rows[0][1] = `"unknown, x"`
				}
				var lines []string
				for _, cells := range rows {
					lines = append(lines, strings.Join(cells, delimiter))
				}
				file := mark + strings.Join(lines, end)
				for _, file := range []string{file, file + end, file + end + end + strings.Repeat(delimiter, 4) + end} {
					expect(t, file, "2 e1", "3 e2")
				}
				r, err := NewReader(strings.NewReader(file), Options{})
				if err != nil || !slices.Equal(r.Unknown(), []string{"unknown, x"}) {
					t.Fatal(err, r.Unknown())
				}
				first, _ := r.Next()
				second, _ := r.Next()
				if first.Device.Lifetime.Given || second.Device.Lifetime != Some(300*time.Second) || second.Device.Name != "x,;\ty" || first.Device.Mode != NoSec {
					t.Errorf("%+v, %+v", first, second)
				}
			}
		}
	}
}

func TestHeaders(t *testing.T) {
	long := strings.Repeat("x", MaxLine)
	for _, tc := range []struct{ file, want string }{
		{"", "the file is empty"},
		{"\xef\xbb\xbf\n\n", "the file is empty"},
		{"a;b;c\n", "contains no known column"},
		{"endpoint,identity,key\n", usualHeader},
		{"endpoint id\ne\n", "has no column securityMode"},
		{"name;type\n", "has no column endpoint id and no column securityMode"},
		{"\"endpoint id;securityMode\ne;NO_SEC", "never closed"},
		{"\xff\xfee\x00n\x00", "contains no known column"},
		{"title\nendpoint id;securityMode;name\re;NO_SEC;x\r", "not with CR alone"},
		{long + ";endpoint id\n", "longer than"},
		{"endpoint id;securityMode" + strings.Repeat(";x", MaxColumns) + "\n", "has 258 columns, but the limit is 256"},
	} {
		if _, err := NewReader(strings.NewReader(tc.file), Options{}); !errors.Is(err, ErrHeader) || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%.40q: %v", tc.file, err)
		}
	}
	_, suggested, _ := strings.Cut(usualHeader, ": ")
	if r, err := NewReader(strings.NewReader(suggested), Options{}); err != nil || len(r.Unknown()) > 0 {
		t.Errorf("the header that errors suggest: %v", err)
	}
	r, err := NewReader(strings.NewReader("ID;aßb;;ID;securityMode"), Options{})
	if err != nil || !slices.Equal(r.Unknown(), []string{"aßb"}) {
		t.Error(err)
	}
	if _, err := r.Next(); err != io.EOF {
		t.Error(err)
	}
	if _, err := NewReader(iotest.ErrReader(errBroken), Options{}); !errors.Is(err, errBroken) {
		t.Error(err)
	}
	if _, err := NewReader(strings.NewReader("endpoint id;securityMode\n"), Options{MaxFile: 10}); !errors.Is(err, ErrTooLarge) {
		t.Error(err)
	}
}

var errBroken = errors.New("broken")

// TestPlatformColumns: those of the platform's own bulk registration.
func TestPlatformColumns(t *testing.T) {
	const header = "ID;NAME;TYPE;PATH;endpoint id;securityMode\n"
	expect(t, header+"e1;n;t;p/q;e1;NO_SEC\ne2;;;;;NO_SEC\n;;;;e3;NO_SEC\ne4;;;;e5;NO_SEC\n;;;;;NO_SEC\n",
		"2 e1", "3 e2", "4 e3", "5 endpoint id and ID must have the same value", "6 endpoint id is missing")
	expect(t, "ID;securityMode;type;TYPE\ne1;NO_SEC;a;a\ne2;NO_SEC;a;b\ne3;NO_SEC;;b\n", "2 e1", "3 type appears again in column 4 with a different value", "4 e3")
	r, _ := NewReader(strings.NewReader(header+"e1;n;t;p/q;e1;NO_SEC\n"), Options{})
	if line, err := r.Next(); err != nil || !equal(line.Device, Device{Endpoint: "e1", Name: "n", Type: "t", Path: "p/q", Mode: NoSec}) {
		t.Errorf("%+v, %v", line, err)
	}
}

// TestBadLines cost themselves alone.
func TestBadLines(t *testing.T) {
	const header = "endpoint id;securityMode;lwm2m psk_id;lwm2m psk_key;disableTimeout\n"
	good := func(i int) string { return fmt.Sprintf("g%d;NO_SEC;;;\n", i) }
	long := strings.Repeat("x", MaxLine)
	for _, tc := range []struct{ line, want string }{
		{"e;PSK;i;0g;x\n", "lwm2m psk_key must contain only hex digits; disableTimeout must be a whole number of seconds from 0 to 4294967295"},
		{"e;NO_SEC;;\n", "has too few columns: it has 4, but the header has 5"},
		{"e;NO_SEC;;;;\n", "has too many columns: it has 6, but the header has 5"},
		{"\"a\"b;NO_SEC;;;\n", tabletext.AfterQuote},
		{"\"a;NO_SEC;;;\n", tabletext.OpenQuote},
		{long + ";NO_SEC;;;\n", "is longer than the limit of 65536 bytes"},
		{"\"" + long + "\";NO_SEC;;;\n", "is longer than the limit of 65536 bytes"},
		{long + long + long + long + long + long + ";NO_SEC;;;\n", "is longer than the limit of 65536 bytes"},
		{strings.Repeat("e", 1025) + ";NO_SEC;;;\n", "endpoint id has 1025 bytes, but the limit is 1024"},
		{";;;;\n", ""},
	} {
		want := []string{"2 g0", "3 " + tc.want, "4 g1", "5 g2"}
		if tc.want == "" {
			want = []string{"2 g0", "4 g1", "5 g2"}
		}
		expect(t, header+good(0)+tc.line+good(1)+good(2), want...)
	}
	// The bad line is the last one, without a line break.
	expect(t, header+good(0)+"\"a;NO_SEC", "2 g0", "3 "+tabletext.OpenQuote)
	expect(t, header+long+long, "2 is longer than the limit of 65536 bytes")
	// Line breaks in quotes count, and what a quote that is not closed swallowed is read.
	expect(t, header+"\"e\n1\";NO_SEC;;;\n"+good(1), "2 e\n1", "4 g1")
	expect(t, header+"\"e;NO_SEC;;;\n"+good(1)+"\"e2\";NO_SEC;;;\n"+good(2), "2 "+tabletext.AfterQuote, "3 g1", "4 e2", "5 g2")
	filler := strings.Repeat(";;;;\n", MaxLine/5+1)
	expect(t, header+"\"e;NO_SEC;;;\n"+filler+good(1), "2 has a quote that is not closed within 65536 bytes", fmt.Sprintf("%d g1", 3+MaxLine/5+1))
	expect(t, header+"\"e\n\";NO_SEC;;;"+long+"\n"+good(1), "2 is longer than the limit of 65536 bytes", "3 is longer than the limit of 65536 bytes", "4 g1")
	// The longest line there is.
	fits := "e;NO_SEC;;;\"\"" + strings.Repeat(" ", MaxLine-14) + "\n"
	expect(t, header+fits+good(1), "2 e", "3 g1")
	expect(t, header+" "+fits+good(1), "2 is longer than the limit of 65536 bytes", "3 g1")
}

func TestCellsAreReadAsInAFileOfReadings(t *testing.T) {
	const header = "endpoint id;securityMode;name\n"
	expect(t, header+"=\"007\";NO_SEC;pipe 3/4\"\n"+header+"b;NO_SEC;\n\x1a", "2 007", "4 b")
	expect(t, header+"a;NO_SEC;\"\nb;NO_SEC;\nc;NO_SEC;\"\n", "2 "+tabletext.StrayQuote, "3 b", "4 "+tabletext.OpenQuote)
	for cell, seconds := range map[string]time.Duration{"86 400": 86400, "86'400": 86400, "1.209.600": 1209600, "86.400,00": 86400, "86.400": 0, "86,400": 0} {
		r, err := NewReader(strings.NewReader("endpoint id;securityMode;registrationLifetime\na;NO_SEC;"+cell), Options{})
		if err != nil {
			t.Fatal(err)
		}
		line, err := r.Next()
		if err != nil || line.Device.Lifetime.Value != seconds*time.Second || (line.Faults != nil) != (seconds == 0) {
			t.Errorf("%s is read as %v: %v, %v", cell, line.Device.Lifetime.Value, line.Faults, err)
		}
	}
}

func TestAnUpdateThatCanChangeNothingIsRefused(t *testing.T) {
	for header, want := range map[string]string{
		"endpoint id;dimlevel": `"dimlevel" is unknown`, "ID;endpoint id;remark;": "no column besides", "endpoint id;dimlevel;attr.x": "", "ID;name;x": "",
	} {
		r, err := NewReader(strings.NewReader(header+"\nlamp;40\n"), Options{Partial: true})
		if err == nil {
			err = r.CheckUpdate()
		}
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", header, err, want)
		}
	}
}

// TestDuplicates in one file: of good lines alone, so that a line may be put
// right by a later one.
func TestDuplicates(t *testing.T) {
	const header = "endpoint id;securityMode;bootstrapSecurityMode;lwm2m psk_id;lwm2m psk_key;bootstrap psk_id;bootstrap psk_key;lwm2m server uri\n"
	expect(t, header+
		"a;PSK;;i;00;bi;00;\n"+
		"a;NO_SEC;;;;;;\n"+
		"b;PSK;;i;00;;;\n"+
		"b;PSK;;bi;00;;;\n"+
		"b;PSK;;j;00;i;00;\n"+
		"b;PSK;;j;00;j;00;\n"+ // one ID for both connections
		"i;PSK_GENERATED;;;;;;coaps://h\n"+
		"c;PSK_GENERATED;;;;;;coaps://h\n"+
		"d;PSK;;c;00;;;\n"+
		"d;NO_SEC;PSK;;;c;00;\n"+
		"d;NO_SEC;PSK;;;d;00;x\n"+
		"d;NO_SEC;PSK;;;d;00;\n"+
		"A;NO_SEC;;;;;;\n"+
		"a;PSK;;i;0;i;0;\n",
		"2 a", "3 endpoint id is already used in line 2", "4 lwm2m psk_id is already used in line 2", "5 lwm2m psk_id is already used in line 2", "6 bootstrap psk_id is already used in line 2",
		"7 b", "8 endpoint id is already used in line 2", "9 c", "10 lwm2m psk_id is already used in line 9", "11 bootstrap psk_id is already used in line 9",
		"12 lwm2m server uri must begin with coap://, coaps://, coap+tcp:// or coaps+tcp://", "13 d", "14 A",
		"15 lwm2m psk_key has an odd number of hex digits; bootstrap psk_key has an odd number of hex digits; endpoint id is already used in line 2; lwm2m psk_id is already used in line 2; bootstrap psk_id is already used in line 2")
}

// TestFaultyLine shows the endpoint of a line, and no more of its device.
func TestFaultyLine(t *testing.T) {
	r, _ := NewReader(strings.NewReader("endpoint id;securityMode;lwm2m psk_id;lwm2m psk_key\ne;NO_SEC;i;"+hexKey), Options{})
	line, err := r.Next()
	if err != nil || len(line.Faults) != 2 || !equal(line.Device, Device{Endpoint: "e"}) || line.Faults[0].Name != "lwm2mPskId" {
		t.Errorf("%+v, %v", line, err)
	}
}

// TestCutFiles: no line is read from a file that is incomplete or too large.
func TestCutFiles(t *testing.T) {
	const file = "endpoint id;securityMode\ne1;NO_SEC\n\"e2\";NO_SEC\ne3;NO_SEC\n"
	for cut := 1; cut < len(file); cut++ {
		got, err := readAll(t, io.MultiReader(strings.NewReader(file[:cut]), iotest.ErrReader(errBroken)), Options{})
		if !errors.Is(err, errBroken) || got != nil {
			t.Errorf("cut at %d: %q, %v", cut, got, err)
		}
		got, err = readAll(t, strings.NewReader(file), Options{MaxFile: int64(cut)})
		if !errors.Is(err, ErrTooLarge) || got != nil {
			t.Errorf("at most %d: %q, %v", cut, got, err)
		}
	}
	if got, err := readAll(t, strings.NewReader(file), Options{MaxFile: int64(len(file))}); err != io.EOF || len(got) != 3 {
		t.Error(got, err)
	}
}

func TestFilesThatAreNotText(t *testing.T) {
	for file, want := range map[string]string{
		"ID;securityMode\na;NO_SEC\nKr\xeata;NO_SEC\n": "line 3 is not valid UTF-8: save the file as UTF-8, or name its encoding",
		"ID;securityMode;Stra\xdfe\n":                  "line 1 is not valid UTF-8",
		"I\x00D\x00":                                   "line 1 is not valid UTF-8",
		"PK\x03\x04\x14\x00":                           "workbook",
		"\x1f\x8b\x08":                                 "gzip",
	} {
		_, err := NewReader(strings.NewReader(file), Options{})
		if !errors.Is(err, ErrNotText) || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", file, err, want)
		}
	}
}

func TestTemplates(t *testing.T) {
	for kind, want := range map[string]Device{
		"nosec": {Endpoint: "urn:imei:490154203237518", Mode: NoSec, ServerURI: "coap://lwm2m.example.com:5783"},
		"psk": {Endpoint: "urn:imei:490154203237518", Mode: PSK, PSKID: "urn:imei:490154203237518", PSKKey: key16(), BootstrapPSKID: "bs-490154203237518",
			BootstrapPSKKey: NewKey([]byte("\x10\x11\x12\x13\x14\x15\x16\x17\x18\x19\x1a\x1b\x1c\x1d\x1e\x1f")), ServerURI: "coaps://lwm2m.example.com:5784"},
	} {
		if got := parseTemplate(t, kind); !equal(got, want) {
			t.Errorf("%s: %+v", kind, got)
		}
	}
	full := parseTemplate(t, "full")
	for i := range devices.columns {
		if c := &devices.columns[i]; needsExample(&c.Field) && !c.has(&full) {
			t.Errorf("full does not have %s", c.Column)
		}
	}
	if _, known := Template("x509"); known {
		t.Error("a template of another kind")
	}
}

func parseTemplate(t *testing.T, kind string) Device {
	t.Helper()
	text, known := Template(kind)
	r, err := NewReader(strings.NewReader(string(text)), Options{})
	if err != nil || !known || len(r.Unknown()) > 0 {
		t.Fatal(kind, err, known)
	}
	line, err := r.Next()
	if err != nil || line.Faults != nil {
		t.Errorf("%s: %v, %v", kind, line.Faults, err)
	}
	if _, err := r.Next(); err != io.EOF {
		t.Error(kind, err)
	}
	return line.Device
}

// FuzzReader: lines ascend, a device is good, and a file ends.
func FuzzReader(f *testing.F) {
	for _, kind := range []string{"nosec", "psk", "full"} {
		text, _ := Template(kind)
		f.Add(text)
	}
	f.Add([]byte("ID,securityMode\na,NO_SEC\n\"b\n,NO_SEC\nc,\"NO_SEC\"x\n,\n"))
	f.Fuzz(func(t *testing.T, file []byte) {
		r, err := NewReader(strings.NewReader(string(file)), Options{})
		if err != nil {
			if !errors.Is(err, ErrHeader) && !errors.Is(err, ErrNotText) {
				t.Error(err)
			}
			return
		}
		breaks := strings.Count(r.text, "\n")
		for last := 1; ; {
			line, err := r.Next()
			if err == io.EOF {
				return
			}
			if err != nil || line.Number <= last || line.Number > breaks+1 {
				t.Fatalf("line %d of %d behind %d, %v", line.Number, breaks+1, last, err)
			}
			last = line.Number
			if line.Faults == nil {
				if faults := line.Device.Check(Rules{}); faults != nil {
					t.Fatalf("line %d is good, and then %v", last, faults)
				}
			}
		}
	})
}

// TestNames: a file of names needs no more than them, and reads what else stands there as
// nothing.
func TestNames(t *testing.T) {
	const file = "ID;securityMode;lwm2m psk_key\na;;zz\n;PSK;\nb;x;\na;;\nc\n"
	got, err := readAll(t, strings.NewReader(file), Options{Names: true})
	want := []string{"2 a", "3 endpoint id is missing", "4 b", "5 endpoint id is already used in line 2", "6 has too few columns: it has 1, but the header has 3"}
	if err != io.EOF || !slices.Equal(got, want) {
		t.Errorf("got %q, %v", got, err)
	}
	if got, err := readAll(t, strings.NewReader("endpoint id\r\na\r\n"), Options{Names: true}); err != io.EOF || !slices.Equal(got, []string{"2 a"}) {
		t.Errorf("got %q, %v", got, err)
	}
	if _, err := NewReader(strings.NewReader("securityMode\nPSK\n"), Options{Names: true}); !errors.Is(err, ErrHeader) || strings.Contains(err.Error(), "securityMode") {
		t.Error(err)
	}
}

func TestASecondHeader(t *testing.T) {
	const first = "endpoint id;securityMode;name;attr.b\ne1;NO_SEC;id;b\n"
	for _, second := range []string{"endpoint id;securityMode;attr.b;name", "endpoint id;securityMode;name;attr.c", "name;ID"} {
		for _, o := range []Options{{}, {Names: true}, {Partial: true}} {
			_, err := NewReader(strings.NewReader(first+second+"\ne2;NO_SEC;b;y\n"), o)
			if !errors.Is(err, ErrHeader) || !errors.Is(err, ErrSecondHeader) || !strings.Contains(err.Error(), "in line 3 differs") {
				t.Errorf("%s with %+v: %v", second, o, err)
			}
		}
	}
	expect(t, first+"endpoint id;securityMode;name;attr.b\ne2;NO_SEC;y;b\n", "2 e1", "4 e2")
}

func TestErrorValuesOfSpreadsheets(t *testing.T) {
	for _, value := range []string{"#N/A", "#NV", "#REF!", "#DIV/0!", "#NAME?", "#¡VALOR!", "########", "Err:502"} {
		expect(t, "endpoint id;securityMode;PATH;other\ne1;NO_SEC;"+value+";\ne2;NO_SEC;#1;"+value, "2 PATH "+CellError.reason(), "3 e2")
	}
	expect(t, "endpoint id;securityMode;attr.a;remark\ne1;NO_SEC;#N/A;", "2 attr.a "+CellError.reason())
	exported := Device{Endpoint: "#REF!", Name: "Err:502", Mode: NoSec}
	d := readFirst(t, string(exported.AppendCSV(AppendHeader(nil))))
	if d.Endpoint != exported.Endpoint || d.Name != exported.Name {
		t.Errorf("the export was read as %q with the name %q", d.Endpoint, d.Name)
	}
}
