package provision

import (
	"fmt"
	"io"
	"reflect"
	"strings"
	"testing"
	"unicode/utf16"

	"dormouse/internal/domain/attributes"
)

// readWithDetails returns all lines of a file that updates devices, and its Reader.
func readWithDetails(t *testing.T, file string) (lines []Line, r *Reader) {
	t.Helper()
	r, err := NewReader(strings.NewReader(file), Options{Partial: true})
	for err == nil {
		var line Line
		if line, err = r.Next(); err == nil {
			lines = append(lines, line)
		}
	}
	if err != io.EOF {
		t.Fatalf("%q: %v", file, err)
	}
	return lines, r
}

func TestDetailsAsSpreadsheetsSaveThem(t *testing.T) {
	const german = "endpoint id;PATH;attr.address;attr.customer;latitude;longitude\r\n" +
		"m1;Süd;Große Straße 1, Kiel;004711;54,3233;-10,1228\r\n"
	wide := []byte{0xff, 0xfe}
	for _, unit := range utf16.Encode([]rune(strings.ReplaceAll(german, ";", "\t"))) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}
	want := Details{map[string]string{"address": "Große Straße 1, Kiel", "customer": "004711"}, 54.3233, -10.1228}
	for name, file := range map[string]string{
		"semicolons and decimal commas": german,
		"byte order mark":               "\ufeff" + german,
		"UTF-16 with tabs":              string(wide),
		"commas and quotes": "ID,PATH,attr.address,attr.customer,latitude,longitude\n" +
			`m1,Süd,"Große Straße 1, Kiel","004711 ","54,3233",-10.1228`,
		"line break in a cell": strings.Replace(german, "Große Straße 1, Kiel", "\"Große Straße 1,\r\nKiel\"", 1),
		"typed header": " Longitude ; ATTR. Customer ;LATITUDE;Endpoint ID;Path;Attr.Address;attr.unused;\n" +
			"-10,1228 ; 004711 ;54,3233°;m1;Süd;Große Straße 1, Kiel; ;\n",
	} {
		lines, r := readWithDetails(t, file)
		if len(lines) != 1 || !reflect.DeepEqual(lines[0].Details, want) || lines[0].Device.Path != "Süd" {
			t.Errorf("%s: %+v", name, lines)
		}
		if len(r.Unknown()) > 0 || len(r.Warnings()) > 0 {
			t.Errorf("%s: unknown columns %q, warnings %q", name, r.Unknown(), r.Warnings())
		}
	}
}

func TestInvalidDetails(t *testing.T) {
	const header = "ID;attr.a;attr.b;latitude;longitude;attr.A\n"
	for cells, want := range map[string]string{
		"m;x;;54;;":          "longitude is missing: a position needs both coordinates",
		"m;;;91;10;":         "latitude must be a number of degrees from -90 to 90",
		"m;;;54;10.122.800;": "longitude must be a number of degrees from -180 to 180",
		"m;4,71123E+11;;;;":  "attr.a looks like a number that a spreadsheet has rounded",
		"m;x;;;;y":           "attr.a appears again in column 6",

		"m;" + strings.Repeat("ü", 65) + ";;;;": "attr.a has 130 bytes, but the limit is 128",
	} {
		lines, _ := readWithDetails(t, header+cells+"\nm;x;;0;0;x\n")
		if len(lines[0].Faults) != 1 || !strings.HasPrefix(lines[0].Faults[0].Error(), want) || !lines[0].Details.IsEmpty() {
			t.Errorf("%q: %v, want %s", cells, lines[0].Faults, want)
		}
		if next := lines[1]; next.Faults != nil || next.Details.HasPosition() || next.Details.Attributes["a"] != "x" {
			t.Errorf("the line after %q is %+v", cells, next)
		}
	}
	wide := "ID"
	for i := range attributes.MaxCount + 1 {
		wide += fmt.Sprint(";attr.a", i)
	}
	lines, _ := readWithDetails(t, wide+"\nm"+strings.Repeat(";x", 17)+"\nn;"+strings.Repeat(";x", 16))
	if !strings.Contains(lines[0].Faults.Error(), "17 attributes, but the limit is 16") || lines[1].Faults != nil {
		t.Errorf("%v; %v", lines[0].Faults, lines[1].Faults)
	}
	for header, want := range map[string]string{
		"ID;latitude": "both of the columns", "ID;attr.straße": `"attr.straße"`, "ID;attr.": `"attr."`,
	} {
		_, err := NewReader(strings.NewReader(header+"\nm;1\n"), Options{Partial: true})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", header, err, want)
		}
	}
}

func TestExportedDetailsAreImportedUnchanged(t *testing.T) {
	for _, value := range []string{
		"004711", "=1+1", "+49 431", "-5", "@home", "'=A1", "'plain", `a;=b,"c"`, "1E+5", `\u0041`, "a\u202eb", "＝1",
	} {
		details := Details{map[string]string{"b": value}, -33.8688197, 0.0000001}
		var columns DetailColumns
		columns.Include(details)
		columns.Include(Details{Attributes: map[string]string{"a": "x"}})
		file := columns.AppendCSV(columns.AppendHeader(nil), Device{Endpoint: "m", Name: "'n", Mode: NoSec}, details)
		file = columns.AppendCSV(file, Device{Endpoint: "bare", Mode: NoSec}, Details{})
		lines, _ := readWithDetails(t, string(file))
		if !reflect.DeepEqual(lines[0].Details, details) || lines[0].Device.Name != "'n" || lines[1].Faults != nil {
			t.Errorf("%q comes back as %+v, %v, %v", value, lines[0].Details, lines[0].Faults, lines[1].Faults)
		}
		if isFormula := strings.ContainsAny(value[:1], "=+-@"); isFormula && !strings.Contains(string(file), ";'"+value+";") {
			t.Errorf("%q is not guarded: %s", value, file)
		}
	}
}

func TestExportWithTooManyAttributeNames(t *testing.T) {
	var columns DetailColumns
	if string(columns.AppendHeader(nil)) != string(AppendHeader(nil)) {
		t.Error("an export without details has other columns")
	}
	for i := 999; i >= 100; i-- {
		columns.Include(Details{map[string]string{fmt.Sprint("a", i): "x"}, 1, 1})
	}
	details := Details{Attributes: map[string]string{"a100": "first", "a999": "last"}}
	file := string(columns.AppendCSV(columns.AppendHeader(nil), Device{Endpoint: "m", Mode: NoSec}, details))
	lines, _ := readWithDetails(t, file)
	if got := fmt.Sprint(lines[0].Details.Attributes); got != "map[a100:first]" || !strings.Contains(file, "has no column") {
		t.Errorf("%s in %s", got, file)
	}
}

func TestDetailsDifference(t *testing.T) {
	stored := Details{map[string]string{"address": "Road 1", "customer": "004711"}, 54, 10}
	many := map[string]string{}
	for i := range attributes.MaxCount - 1 {
		many[fmt.Sprint("a", i)] = "x"
	}
	for _, c := range []struct {
		line                    Details
		columns, change, reason string
	}{
		{Details{}, "", `{}`, ""},
		{stored, "", `{}`, ""},
		{Details{Attributes: map[string]string{"customer": "004712", "address": "Road 1"}}, "attr.customer",
			`{"dormouse_Attributes":{"address":"Road 1","customer":"004712"}}`, ""},
		{Details{Latitude: 54, Longitude: -10.5}, "latitude longitude", `{"c8y_Position":{"lat":54,"lng":-10.5}}`, ""},
		{Details{Attributes: map[string]string{"customer": "4711"}}, "", "", "attr.customer lacks the leading zeros"},
		{Details{Attributes: map[string]string{"customer": "4711,00"}}, "", "", "attr.customer lacks the leading zeros"},
		{Details{Attributes: map[string]string{"customer": "4.711"}}, "", "", "attr.customer lacks the leading zeros"},
		{Details{Attributes: map[string]string{"customer": "4,711.00"}}, "", "", "attr.customer lacks the leading zeros"},
		{Details{Attributes: map[string]string{"customer": "4711.0"}}, "", "", "attr.customer lacks the leading zeros"},
		{Details{Attributes: map[string]string{"customer": "4711,05"}}, "attr.customer",
			`{"dormouse_Attributes":{"address":"Road 1","customer":"4711,05"}}`, ""},
		{Details{Attributes: many}, "", "", "17 attributes, but the limit is 16"},
	} {
		got := stored.Difference(c.line)
		if c.reason != "" && !strings.Contains(got.Faults.Error(), c.reason) {
			t.Errorf("%v: %v, want %s", c.line, got.Faults, c.reason)
		}
		change := string(got.Fragments.Append(nil))
		if c.reason == "" && (got.Faults != nil || strings.Join(got.Columns, " ") != c.columns || change != c.change) {
			t.Errorf("%v: %q, %s, %v", c.line, got.Columns, change, got.Faults)
		}
	}
}

func TestTemplatesWithDetails(t *testing.T) {
	for kind, hasDetails := range map[string]bool{"attributes": true, "full": true, "psk": false} {
		text, known := TemplateWithDetails(kind)
		lines, r := readWithDetails(t, string(text))
		line := lines[0]
		if !known || len(r.Unknown()) > 0 || line.Faults != nil || line.Incomplete != nil || line.Details.IsEmpty() == hasDetails {
			t.Errorf("%s: %+v", kind, line)
		}
	}
}
