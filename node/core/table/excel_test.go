package table

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"
)

func TestExcelCells(t *testing.T) {
	var file bytes.Buffer
	w := Excel(&file, "R&D")
	cells := map[string]Cell{
		"A1": Text("004711"), "B1": Text("=1+1"), "C1": Text(" <a> & \"ü\"\n"), "D1": Number("-0.25"),
		"E1": Number("12345678901234567890"), "G1": Text("_x0041_"), "AB1": Number("7"),
	}
	row := make([]Cell, 28)
	for i := range row {
		row[i] = cells[columnName(i)+"1"]
	}
	if err := w.Row(row...); err != nil {
		t.Fatal(err)
	}
	if err := w.Row(Text(strings.Repeat("ü", maxCellLength+1))); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	book, err := excelize.OpenReader(&file)
	if err != nil {
		t.Fatal(err)
	}
	defer book.Close()
	if long, _ := book.GetCellValue("R&D", "A2"); long != strings.Repeat("ü", maxCellLength) {
		t.Errorf("the long text has %d bytes", len(long))
	}
	for name, cell := range cells {
		value, _ := book.GetCellValue("R&D", name)
		kind, err := book.GetCellType("R&D", name)
		got := fmt.Sprint(value, " ", kind == excelize.CellTypeInlineString, err)
		if want := fmt.Sprint(cell.text, " ", !cell.number || name == "E1", nil); got != want {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
}
