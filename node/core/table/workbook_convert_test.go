package table

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"fmt"
	"html"
	"io"
	"os"
	"strings"
	"testing"

	"dormouse/internal/domain/provision"
	"dormouse/internal/testkit/suite"
)

// testBook describes a workbook by its XML.
type testBook struct {
	sheets     []string // the contents of the element worksheet
	hidden     int      // the number of a hidden sheet, from 1
	format     string   // the format code of style 1
	strings    string
	properties string
	program    string
}

func (b testBook) pack(t testing.TB) []byte {
	parts := map[string]string{
		"_rels/.rels": `<Relationships><Relationship Type="x/officeDocument" Target="xl/book.xml"/>` +
			`<Relationship Type="x/extended-properties" Target="app.xml"/></Relationships>`,
		"app.xml":        "<Properties><Application>" + b.program + "</Application></Properties>",
		"xl/strings.xml": "<sst>" + b.strings + "</sst>",
		"xl/styles.xml": `<styleSheet><numFmts><numFmt numFmtId="164" formatCode="` + html.EscapeString(b.format) + `"/></numFmts>` +
			`<cellStyleXfs><xf numFmtId="9"/></cellStyleXfs><cellXfs><xf/><xf numFmtId="164"/><xf numFmtId="14"/></cellXfs></styleSheet>`,
	}
	list, related := "", `<Relationship Type="x/styles" Target="styles.xml"/><Relationship Type="x/sharedStrings" Target="/xl/strings.xml"/>`
	for i, content := range b.sheets {
		state := "visible"
		if i+1 == b.hidden {
			state = "hidden"
		}
		list += fmt.Sprintf(`<sheet name="S%d" r:id="r%[1]d" state="%s"/>`, i+1, state)
		related += fmt.Sprintf(`<Relationship Id="r%d" Target="s%[1]d.xml"/>`, i+1)
		parts[fmt.Sprintf("xl/s%d.xml", i+1)] = "<worksheet>" + content + "</worksheet>"
	}
	parts["xl/book.xml"] = "<workbook>" + b.properties + "<sheets>" + list + "</sheets></workbook>"
	parts["xl/_rels/book.xml.rels"] = "<Relationships>" + related + "</Relationships>"
	return pack(t, parts)
}

func pack(t testing.TB, parts map[string]string) []byte {
	var file bytes.Buffer
	archive := zip.NewWriter(&file)
	for name, content := range parts {
		w, err := archive.CreateHeader(&zip.FileHeader{Name: name})
		if err == nil {
			_, err = io.WriteString(w, content)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := archive.Close(); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

func texts(values ...string) (cells string) {
	for _, value := range values {
		cells += `<c t="inlineStr"><is><t>` + html.EscapeString(value) + `</t></is></c>`
	}
	return cells
}

func workbookNumber(value string) string { return `<c s="1"><v>` + value + `</v></c>` }

func data(rows ...string) string {
	return "<sheetData><row>" + strings.Join(rows, "</row><row>") + "</row></sheetData>"
}

// describe imports a workbook, and returns a line for each row, followed by the unknown columns and the warnings.
func describe(t *testing.T, file []byte, toDelete bool) string {
	t.Helper()
	text, err := ConvertWorkbook(t.Context(), file, WorkbookOptions{MaxSize: provision.MaxFile, ToDelete: toDelete})
	if err != nil {
		return err.Error()
	}
	r, err := provision.NewReader(bytes.NewReader(text), provision.Options{Partial: true})
	var all string
	for err == nil {
		var line provision.Line
		if line, err = r.Next(); len(line.Faults) > 0 {
			all += fmt.Sprintf("%d %s: %v\n", line.Number, line.Device.Endpoint, line.Faults[0])
		} else if err == nil {
			all += fmt.Sprintf("%d %s %q %v %s\n", line.Number, line.Device.Endpoint, line.Device.Name, line.Details, line.Device.AppendJSON(nil))
		}
	}
	if err != io.EOF {
		return err.Error()
	}
	return all + fmt.Sprint(r.Unknown(), r.Warnings())
}

func wantAll(t *testing.T, what, got string, wanted ...string) {
	t.Helper()
	for _, want := range wanted {
		if !strings.Contains(got, want) {
			t.Errorf("%s: %q is missing in\n%s", what, want, got)
		}
	}
}

// The three files have the same cells, and were saved by the programs that they are named after.
func TestWorkbooksOfOtherPrograms(t *testing.T) {
	uncalculated := []string{"9 formula: NAME is a formula without", "10 error: NAME is a formula without"}
	for program, formulas := range map[string][]string{
		"libreoffice": {`9 formula "Meter 7"`, "10 error: NAME has an error"}, "openpyxl": uncalculated, "xlsxwriter": uncalculated,
	} {
		file, err := os.ReadFile("testdata/" + program + ".xlsx")
		if err != nil || !IsWorkbook(file) {
			t.Fatal(program, err)
		}
		wantAll(t, program, describe(t, file, false), append(formulas,
			`4 490154203237518 "Harbour\nRoad" {map[customer:004711 installed:2026-03-01] 53.5438123 9.9661}`,
			`"notificationIfDisabled":true`, `5 013579001234567 "Große Straße" {map[customer:0815] 0 0}`,
			"7 : endpoint id is a number of more than 15 digits", "8 keyed: lwm2m psk_key was saved as a number", "\n[] []")...)
		for length := len(zipMark); length < len(file); length += 7 {
			wantAll(t, program, describe(t, file[:length], false), "damaged")
		}
	}
}

func TestCells(t *testing.T) {
	for _, c := range []struct{ column, format, cell, want string }{
		{"attr.a", "General", workbookNumber("4.90154203237518E+014"), "[a:490154203237518]"},
		{"attr.a", "", workbookNumber("999999999999999"), "[a:999999999999999]"},
		{"attr.a", "0", workbookNumber("1234567890123450"), "more than 15 digits"},
		{"attr.a", "#,##0.00", workbookNumber("490154203237518"), "[a:490154203237518]"},
		{"attr.a", "0.00E+00", workbookNumber("490154203237518"), "[a:490154203237518]"},
		{"attr.a", "0.00E+00", workbookNumber("490154000000000"), "attr.a looks like a number"},
		{"attr.a", "", workbookNumber("490154000000000"), "row 2 ends with many zeros"},
		{"attr.a", "00000;[Red]0", workbookNumber("1067"), "[a:01067]"},
		{"attr.a", `"Süd-"00\-000`, workbookNumber("4711"), "[a:Süd-04-711]"},
		{"attr.a", `"M"00`, workbookNumber("4711"), "[a:M4711]"},
		{"attr.a", `[$-407]0.00\ [$€-407]_)`, workbookNumber("-1.5"), "[a:-1.50 €]"},
		{"attr.a", "0.0", workbookNumber("9.9661000000000008"), "[a:9.9661]"},
		{"attr.a", "0%", workbookNumber("0.07"), "[a:7%]"},
		{"attr.a", "@", workbookNumber("0"), "[a:0]"},
		{"attr.a", `0;0;0;"WM-"@\x_)`, `<c s="1" t="str"><v>007</v></c>`, "[a:WM-007x]"},
		{"attr.a", `"WM-"0`, `<c s="1" t="str"><v>007</v></c>`, "[a:007]"},
		{"attr.a", `"WM-"@`, workbookNumber("7"), "number format"},
		{"attr.a", `0.0,"k"`, workbookNumber("4711"), "number format"},
		{"attr.a", "#,##0,,", workbookNumber("4711000"), "number format"},
		{"attr.a", "# ?/?", workbookNumber("12.5"), "number format"},
		{"attr.a", "[<100]000;0", workbookNumber("7"), "number format"},
		{"attr.a", "", `<c s="2"><v>46082.5</v></c>`, "[a:2026-03-01 12:00:00]"},
		{"attr.a", "", `<c t="d"><v>2026-03-01T00:00:00</v></c>`, "[a:2026-03-01]"},
		{"attr.a", "d-mmm", workbookNumber("46082"), "saved as a date"},
		{"attr.a", "", `<c t="str"><f>X</f><v></v></c>`, "{map[] 0 0}"},
		{"attr.a", "", `<c t="str"><f>X</f></c>`, "formula without"},
		{"attr.a", "", `<c><f>1-1</f><v>0</v></c>`, "[a:0]"},
		{"attr.a", "", workbookNumber("NaN"), "cannot be read"},
		{"attr.a", "", texts("_x001F_L"), "cannot be read"},
		{"NAME", "", texts(` a,"b"_x000D_` + "\n_x005F_x0041_\n"), `"a,\"b\"\n_x0041_"`},
		{"NAME", "", texts("a_x000D_\r\nb"), `"a\nb"`},
		{"NAME", "", `<c t="inlineStr"><is><r><t>a </t></r> <r><t>b</t></r><rPh><t>c</t></rPh></is></c>`, `"a b"`},
		{"registration\nLifetime", `#,##0" s"`, workbookNumber("86400"), `"registrationLifetime":86400`},
		{"registrationLifetime", "[h]:mm", workbookNumber("1"), "saved as a date or a time"},
		{"lwm2m psk_id", "yyyy-mm-dd", workbookNumber("46082"), "saved as a date"},
		{"iccid", "", workbookNumber("8.9E+19"), `2 m "" `},
		{"", "", texts("note"), "column 2, which has no name"},
	} {
		b := testBook{format: c.format, sheets: []string{data(texts("ID", c.column), texts("m")+c.cell)}}
		wantAll(t, c.format+c.cell, describe(t, b.pack(t), false), c.want)
	}
}

func TestSheetsAndRows(t *testing.T) {
	one, two := data(texts("ID"), texts("one")), data(texts("ID"), texts("two"))
	hiddenRow := `<sheetData><row>` + texts("ID") + `</row><row r="70" hidden="1">` + texts("one") + `</row></sheetData>`
	for name, c := range map[string]struct {
		book     testBook
		toDelete bool
		want     []string
	}{
		"two lists":           {testBook{sheets: []string{"", one, two}}, false, []string{"2 one", `"S2" is imported, and not the sheet "S3"`}},
		"two lists to delete": {testBook{sheets: []string{one, two}}, true, []string{"both list devices"}},
		"hidden sheet":        {testBook{sheets: []string{one, two}, hidden: 1}, true, []string{"2 two", "[] []"}},
		"hidden row":          {testBook{sheets: []string{hiddenRow}}, false, []string{"70 one", "such as row 70"}},
		"hidden to delete":    {testBook{sheets: []string{hiddenRow}}, true, []string{"row 70 is hidden"}},
		"merged rows":         {testBook{sheets: []string{one + `<mergeCell ref="A2:A3"/>`}}, false, []string{"merged cells, as in row 2"}},
		"no header":           {testBook{sheets: []string{data(texts("NAME"))}}, false, []string{"no column endpoint id"}},
		"unknown string":      {testBook{sheets: []string{data(`<c t="s"><v>0</v></c>`)}}, false, []string{"damaged"}},
		"column out of range": {testBook{sheets: []string{data(`<c r="ZZZZZZZZZZZZZZZZ1"/>`)}}, false, []string{"damaged"}},
		"unfinished sheet":    {testBook{sheets: []string{strings.TrimSuffix(one, "</row></sheetData>")}}, false, []string{"damaged"}},
		"format of a column": {testBook{program: "gnumeric", format: "00000", sheets: []string{`<cols><col min="2" max="3" style="1"/></cols>` +
			data(texts("ID", "attr.a", "attr.b"), `<c><v>7</v></c><c><v>1067</v></c><c s="0"><v>8</v></c>`)}}, false, []string{"2 7 ", "[a:01067 b:8]"}},
		"format of a row": {testBook{format: "000", sheets: []string{`<sheetData><row>` + texts("ID") + `</row>` +
			`<row s="1" customFormat="1"><c><v>7</v></c></row><row><c><v>8</v></c></row></sheetData>`}}, false, []string{"2 7 ", "3 8 "}},
		"format of a header": {testBook{program: "gnumeric", format: `"M"@`, sheets: []string{`<col min="1" max="1" style="1"/>` + one}}, false, []string{"2 Mone"}},
		"dates from 1904": {testBook{properties: `<workbookPr date1904="1"/><x15:workbookPr/>`, format: "d.m.yy",
			sheets: []string{data(texts("ID", "attr.a"), texts("m")+workbookNumber("44620"))}}, false, []string{"[a:2026-03-01]"}},
	} {
		wantAll(t, name, describe(t, c.book.pack(t), c.toDelete), c.want...)
	}
	wantAll(t, "xls", describe(t, []byte(compoundMark), false), ".xls", "password")
	wantAll(t, "ods", describe(t, pack(t, map[string]string{"content.xml": ""}), false), ".ods")
}

func TestLimits(t *testing.T) {
	suite.Integration(t)
	const use = `<c t="s"><v>0</v></c>`
	long := "<si><t>" + strings.Repeat("x", 30_000) + "</t></si>"
	manyRows := []string{data(texts("ID"), strings.Repeat(use+"</row><row>", 9000))}
	for want, b := range map[string]testBook{
		"bytes as CSV. Split":     {strings: long, sheets: manyRows},
		"repeats it. Shorten":     {strings: strings.ReplaceAll(long, "x", " "), sheets: manyRows},
		"in one row. Shorten":     {strings: long, sheets: []string{data(strings.Repeat(use, 40))}},
		"in one element. Shorten": {sheets: []string{strings.Repeat(" ", 2*maxText)}},
		"bytes of text. Copy":     {strings: strings.Repeat(long, 1400)},
		"1000 sheets. Copy":       {sheets: make([]string, maxSheets+1)},
	} {
		_, err := ConvertWorkbook(t.Context(), b.pack(t), WorkbookOptions{MaxSize: provision.MaxFile})
		if !errors.Is(err, ErrWorkbookTooLarge) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want the limit %q", err, want)
		}
	}
}

func TestASmallFileThatExpandsEnormouslyIsNotRead(t *testing.T) {
	var file bytes.Buffer
	packed := zip.NewWriter(&file)
	_, err := packed.CreateRaw(&zip.FileHeader{Name: "sheet.xml", Method: zip.Deflate, UncompressedSize64: smallUnpacked + 1})
	err = errors.Join(err, packed.Close())
	if err != nil {
		t.Fatal(err)
	}
	a, err := openArchive(t.Context(), bytes.NewReader(file.Bytes()), int64(file.Len()), maxUnpacked)
	if err == nil {
		err = a.walk("sheet.xml", maxUnpacked, nil)
	}
	if !errors.Is(err, ErrWorkbookTooLarge) || !strings.Contains(err.Error(), `"sheet.xml". Copy`) {
		t.Error(err)
	}
}

func TestConversionEndsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := ConvertWorkbook(ctx, testBook{}.pack(t), WorkbookOptions{}); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

func FuzzConvert(f *testing.F) {
	f.Add(texts("a\nb")+workbookNumber("12.5"), `[$€-407]"x"00\-0.0;0`)
	f.Fuzz(func(t *testing.T, cells, format string) {
		b := testBook{format: format, sheets: []string{data(texts("ID", "attr.a"), cells)}}
		if got := describe(t, b.pack(t), false); strings.Contains(got, ": has a quote") && !strings.Contains(cells, "quote") {
			t.Errorf("the sheet file is not valid CSV: %s", got)
		}
	})
}

// BenchmarkConvert converts the workbook that the variable WORKBOOK names, or else one with 100,000 devices.
func BenchmarkConvert(b *testing.B) {
	rows := []string{texts("ID", "securityMode", "lwm2m psk_id", "lwm2m psk_key", "attr.address")}
	for i := range 100_000 {
		imei := workbookNumber(fmt.Sprint(356938030000001 + i))
		rows = append(rows, imei+texts("PSK")+imei+texts(fmt.Sprintf("%032x", i), fmt.Sprint("Harbour Road ", i)))
	}
	file := testBook{sheets: []string{data(rows...)}}.pack(b)
	if name := os.Getenv("WORKBOOK"); name != "" {
		var err error
		if file, err = os.ReadFile(name); err != nil {
			b.Fatal(err)
		}
	}
	for b.Loop() {
		if _, err := ConvertWorkbook(b.Context(), file, WorkbookOptions{MaxSize: 5 * provision.MaxFile}); err != nil {
			b.Fatal(err)
		}
	}
}

func TestCellsAsLibrariesStoreThem(t *testing.T) {
	for cell, want := range map[string]string{
		`<c><f>4700+11</f><v>0.0</v></c>`:                      "is a formula without",
		`<c t="inlineStr"><v>4711</v><is><t>4711</t></is></c>`: `"4711"`,
		`<c><v>4711</v></c>`:                                   `"4711"`,
		`<c t="inlineStr"><is><t>_xD842__xDFB7_田</t></is></c>`: `"𠮷田"`,
		`<c t="d"><v>2026-03-01T00:00:00.000Z</v></c>`:         `"2026-03-01"`,
	} {
		sheet := `<cols><col min="3" max="3" style="1"/></cols><sheetData><row>` + texts("endpoint id", "securityMode", "name") +
			`</row><row>` + texts("one", "NO_SEC") + cell + `</row></sheetData>`
		book := testBook{format: "00000000", properties: `<calcPr fullCalcOnLoad="true"/>`, sheets: []string{sheet}}
		wantAll(t, cell, describe(t, book.pack(t), false), want)
	}
}
