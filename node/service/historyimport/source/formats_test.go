package source

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/series"
	"dormouse/node/core/readingfile"
	"dormouse/node/core/table"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestEveryFormatOfTheExportIsReadExactly(t *testing.T) {
	var rows []readingfile.Row
	var want []string
	texts := []string{"plain", "=1+1", "-a", `a,"b";@c`, "zähler/1", "007", "a\nb", "'quoted"}
	for i, text := range []string{"1.234", "-0.5", "18446744073709551615", "-9223372036854775808", "0.30000000000000004", "1e+21", "1.5e-09", "1000000000000000"} {
		value, err := series.ParseNumber(text)
		must(t, err)
		name := texts[i]
		rows = append(rows, readingfile.Row{Time: 1735689600123, Source: "9007199254740993", DeviceName: "Kitchen", Series: name + ".v", Value: value, Unit: name, Endpoint: name, Type: name, DeviceTime: 1735603200007 + int64(i)})
		want = append(want, fmt.Sprintf("endpoint:%[1]s 2025-01-01T00:00:00.123 %[1]s %[1]s/v=%s[%[1]s] @%[3]d", name, value, rows[i].DeviceTime))
	}
	rows = append(rows, readingfile.Row{Source: "9007199254740993", Series: "w.v", Type: "t"})
	want = append(want, "id:9007199254740993 1970-01-01T00:00:00 t w/v=0[]")

	excel := func(w io.Writer) table.Writer { return table.Excel(w, "measurements") }
	for _, newWriter := range []func(io.Writer) table.Writer{table.CSV, table.Download, excel} {
		var file bytes.Buffer
		w := newWriter(&file)
		var header []table.Cell
		for _, name := range readingfile.Columns() {
			header = append(header, table.Text(name))
		}
		must(t, w.Row(header...))
		for _, r := range rows {
			at := time.UnixMilli(r.Time).In(time.FixedZone("", -3600)).Format("2006-01-02T15:04:05.000Z07:00")
			deviceTime := ""
			if r.DeviceTime != 0 {
				deviceTime = time.UnixMilli(r.DeviceTime).UTC().Format(time.RFC3339Nano)
			}
			must(t, w.Row(table.Text(at), table.Text(r.Source), table.Text(r.DeviceName), table.Text(r.Series), table.Number(r.Value.String()),
				table.Text(r.Unit), table.Text(r.Endpoint), table.Text(r.Type), table.Text(deviceTime)))
		}
		must(t, w.Close())
		expect(t, file.String(), "", want...)
	}

	var file bytes.Buffer
	w := readingfile.NewWriter(&file)
	for _, r := range rows {
		must(t, w.Write(&r))
	}
	must(t, w.Close())
	d := expect(t, file.String(), "", want...)
	if d.Format != "Parquet" || !d.IsExport {
		t.Errorf("described as %+v", d)
	}
}

func TestAParquetFileOfSummariesIsRefusedAsSuch(t *testing.T) {
	var file bytes.Buffer
	must(t, readingfile.NewSummaryWriter(&file).Close())
	expect(t, file.String(), "", "The file holds summaries, which cannot be imported.")
}

// The styles of workbookOf.
var styles = []string{"", "date", "time", "zeros", "percent"}

// workbookOf returns a workbook with the sheets S1, S2 and so on. In a sheet, line breaks separate the rows and semicolons
// the cells. A cell is a text, or a number after the name of a style and a number sign, as in date#45658.
// A sheet that begins with a state and a colon, as in hidden:, has that state.
func workbookOf(t *testing.T, properties string, sheets ...string) string {
	parts := map[string]string{
		"_rels/.rels": `<R><Relationship Id="a" Type="x/officeDocument" Target="book.xml"/></R>`,
		"styles.xml": `<s><numFmts><numFmt numFmtId="164" formatCode="00000"/></numFmts>` +
			`<cellXfs><xf/><xf numFmtId="22"/><xf numFmtId="20"/><xf numFmtId="164"/><xf numFmtId="9"/></cellXfs></s>`,
	}
	list := ""
	related := `<Relationship Id="s" Type="x/styles" Target="styles.xml"/>`
	for i, sheet := range sheets {
		name := fmt.Sprint("S", i+1)
		attributes := ""
		for _, state := range []string{"hidden", "veryHidden"} {
			if rest, found := strings.CutPrefix(sheet, state+":"); found {
				sheet = rest
				attributes = fmt.Sprintf("state=%q", state)
			}
		}
		list += fmt.Sprintf(`<sheet name=%q id=%[1]q %s/>`, name, attributes)
		related += fmt.Sprintf(`<Relationship Id=%q Type="x/worksheet" Target="%[1]s.xml"/>`, name)
		data := ""
		for row := range strings.SplitSeq(sheet, "\n") {
			data += "<row>"
			for cell := range strings.SplitSeq(row, ";") {
				style, number, isNumber := strings.Cut(cell, "#")
				switch {
				case cell == "#N/A":
					data += `<c t="e"><v>#N/A</v></c>`
				case isNumber:
					data += fmt.Sprintf(`<c s="%d"><v>%s</v></c>`, slices.Index(styles, style), number)
				default:
					data += `<c t="inlineStr"><is><t>` + cell + `</t></is></c>`
				}
			}
			data += "</row>"
		}
		parts[name+".xml"] = "<worksheet><sheetData>" + data + "</sheetData></worksheet>"
	}
	parts["book.xml"] = "<workbook><workbookPr " + properties + "/>" + list + "</workbook>"
	parts["_rels/book.xml.rels"] = "<R>" + related + "</R>"
	var file bytes.Buffer
	archive := zip.NewWriter(&file)
	for name, content := range parts {
		part, err := archive.Create(name)
		must(t, err)
		_, err = io.WriteString(part, content)
		must(t, err)
	}
	must(t, archive.Close())
	return file.String()
}

func TestWorkbooks(t *testing.T) {
	const query = "series=w.v&timeZone=Europe/Berlin"
	expect(t, workbookOf(t, "", "Notes", `Title

;meter;time;value
;zeros#123;date#45658.16666661;#9.9661000000000008
;#490154203237518;date#45658;#1.234
;m;01.01.2025 11:00;1,234
;m;date#45658;1,5
;m;date#45658;date#45789
;m;date#45658;percent#0.85
;m;date#45658;#N/A
;m;#45658;#1
;#49015420323751800;date#45658;#1
;m;date#45658
;m;date#45956.104166666664;#1`), query,
		"4 endpoint:00123 2025-01-01T03:00:00 w w/v=9.9661[]", "5 endpoint:490154203237518 2024-12-31T23:00:00 w w/v=1.234[]",
		"T10:00:00 w w/v=1.234[]", "=1.5[]", "saved as a date", "as a percentage", "#N/A", `"45658" is not a date`, "more than 15 digits",
		"the value is missing", "occurs twice")

	split := "meter;date;time;value\nm;date#44196;time#0;#3\nm;date#44196;time#0.25;#1\nm;date#44196;time#1;#2"
	expect(t, workbookOf(t, `date1904="1"`, split), query, "2024-12-31T23:00:00", "2025-01-01T05:00:00", "2025-01-01T23:00:00")
}

func TestNoSheetIsDroppedSilently(t *testing.T) {
	const query = "series=w.v&timeZone=Europe/Berlin"
	const first = "meter;time;value\na;date#45658;#1"
	for _, state := range []string{"", "hidden:", "veryHidden:"} {
		two := workbookOf(t, "", first, state+"meter;time;value\nb;date#45658;#2")
		expect(t, two, query, `The sheets "S1" and "S2" both have readings`)
		expect(t, two, query+"&sheet=S3", `Its sheets are "S1", "S2"`)
		d := expect(t, two, query+"&sheet=s2", "endpoint:b")
		if d.Sheet != "S2" || d.Notes[0] != `These sheets are not imported: "S1".` {
			t.Errorf("with the state %q, described as %+v", state, d)
		}
		d = expect(t, workbookOf(t, "", first, state+"b;date#45658;#2"), query, "endpoint:a")
		if d.Notes[0] != `These sheets are not imported: "S2".` {
			t.Errorf("with the state %q and no header, described as %+v", state, d)
		}
	}
}
