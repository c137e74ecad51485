package table

import (
	"bytes"
	"errors"
	"testing"

	"github.com/xuri/excelize/v2"
)

var cells = []Cell{Text("=1+1"), Text("+49"), Text("-x"), Text("@a"), Text("a,\"b\"\nc"), Text("007"), Number("21.7"), Number("-5"), Number("9007199254740993"), Number("1e300")}

func TestCSV(t *testing.T) {
	var out bytes.Buffer
	w := CSV(&out)
	if err := w.Row(cells...); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	const want = "'=1+1,'+49,'-x,'@a,\"a,\"\"b\"\"\nc\",007,21.7,-5,9007199254740993,1e300\r\n"
	if out.String() != want {
		t.Errorf("written\n%q, want\n%q", out.String(), want)
	}
}

func TestExcel(t *testing.T) {
	var out bytes.Buffer
	w := Excel(&out, "measurements")
	for range 3 {
		if err := w.Row(cells...); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	f, err := excelize.OpenReader(&out)
	if err != nil {
		t.Fatal(err)
	}
	for i, c := range cells {
		at, _ := excelize.CoordinatesToCellName(1+i, 3)
		value, err := f.GetCellValue("measurements", at, excelize.Options{RawCellValue: true})
		kind, _ := f.GetCellType("measurements", at)
		formula, _ := f.GetCellFormula("measurements", at)
		number := c.number && c.text != "9007199254740993"
		if isNumber := kind == excelize.CellTypeNumber || kind == excelize.CellTypeUnset; err != nil || formula != "" || isNumber != number || value != c.text && c.text != "1e300" {
			t.Errorf("%q is %q of type %v with formula %q, %v", c.text, value, kind, formula, err)
		}
	}
}

func TestDownload(t *testing.T) {
	var out bytes.Buffer
	w := Download(&out)
	if err := errors.Join(w.Row(Text("°C"), Text("a;=1"), Text("l "), Number("-5")), w.Close()); err != nil || out.String() != "\ufeff°C,\"a;'=1\",\"l \",-5\r\n" {
		t.Errorf("written %q: %v", out.String(), err)
	}
}

func TestOnlyLongWholeNumbersAreTexts(t *testing.T) {
	for text, want := range map[string]any{
		"22.666666666666668": 22.666666666666668, "-1.2345678901234567e-9": -1.2345678901234567e-9, "-999999999999999": -999999999999999.0,
		"1000000000000000000": 1e18, "1234567890123456": "1234567890123456", "-9223372036854775807": "-9223372036854775807",
	} {
		if got := number(text); got != want {
			t.Errorf("%s is %#v", text, got)
		}
	}
}
