package readingfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"dormouse/codec/series"
	"dormouse/internal/testkit/suite"
)

// sampleRows returns rows of 50 meters, whose values include those that a double cannot hold.
func sampleRows(t testing.TB, count int) []Row {
	var numbers []series.Number
	for _, text := range strings.Fields(`0 -1 21.7 0.5 21.700000762939453 1234567.1234567 1e-300 1.7976931348623157e308
		9007199254740993 18446744073709551615 -9223372036854775808 922337203685.4775807`) {
		n, err := series.ParseNumber(text)
		if err != nil {
			t.Fatal(err)
		}
		numbers = append(numbers, n)
	}
	rows := make([]Row, count)
	for i := range rows {
		rows[i] = Row{
			Time: 1735689600001 + int64(i/100)*900000, Source: fmt.Sprint(1000 + i%50), DeviceName: fmt.Sprint("=Zähler ", i%50),
			Series: "water.volume", Value: series.Int(int64(i)), Unit: []string{"m3", ""}[i%2], Endpoint: fmt.Sprint("meter-", i%50), Type: "reading",
		}
		if i%3 == 1 {
			rows[i].DeviceTime = rows[i].Time - int64(i)
		}
		if i%1000 < len(numbers) {
			rows[i].Value = numbers[i%1000]
		}
	}
	return rows
}

func write(t testing.TB, rows []Row) []byte {
	var file bytes.Buffer
	w := NewWriter(&file)
	for i := range rows {
		err := w.Write(&rows[i])
		if err != nil {
			t.Fatal(err)
		}
	}
	err := w.Close()
	if err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

// read returns the rows of a file up to its first error.
func read(file []byte) (rows []Row, err error) {
	r, err := NewReader(bytes.NewReader(file), int64(len(file)))
	for err == nil {
		var row Row
		err = r.Read(&row)
		if err == nil {
			rows = append(rows, row)
		}
	}
	if errors.Is(err, io.EOF) {
		return rows, nil
	}
	return rows, err
}

func TestRowsSurviveTheRoundTrip(t *testing.T) {
	for _, count := range []int{0, 1, pageRows + 1, groupRows + 1} {
		want := sampleRows(t, count)
		got, err := read(write(t, want))
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%d rows came back as %d rows, or changed: %v", count, len(got), err)
		}
	}
}

// The limits on expansion must never refuse a file of Writer, however well it is compressed.
func TestTheMostRepetitiveExportIsWithinTheAllowances(t *testing.T) {
	rows := make([]Row, groupRows)
	one := len(write(t, rows))
	group := len(write(t, append(rows, rows...))) - one
	if groupRows > rowsPerByte*group {
		t.Errorf("a row group of %d rows has only %d bytes", groupRows, group)
	}
	file := write(t, rows)
	r, err := NewReader(bytes.NewReader(file), int64(len(file)))
	if err != nil {
		t.Fatal(err)
	}
	before := r.pages.allowance
	for err == nil {
		err = r.Read(&Row{})
	}
	spent := before - r.pages.allowance
	if err != io.EOF || spent > int64(bytesPerByte*group) {
		t.Errorf("a row group of %d bytes costs %d bytes: %v", group, spent, err)
	}
}

// duckDB runs a statement in a folder, and returns its result as CSV.
func duckDB(t *testing.T, folder, statement string) string {
	t.Helper()
	_, err := exec.LookPath("duckdb")
	if err != nil {
		t.Skip("the program duckdb is not installed")
	}
	command := exec.CommandContext(t.Context(), "duckdb", "-csv", "-noheader", "-c", statement)
	command.Dir = folder
	output, err := command.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", statement, err, output)
	}
	return strings.TrimSpace(string(output))
}

func TestDuckDBReadsAndRewritesAFile(t *testing.T) {
	suite.Integration(t)
	folder := t.TempDir()
	want := sampleRows(t, groupRows+5000)
	err := os.WriteFile(filepath.Join(folder, "in.parquet"), write(t, want), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	got := duckDB(t, folder, `SELECT typeof(time), epoch_ms(time), "fragment.series", typeof(value), exact_value FROM 'in.parquet' LIMIT 2 OFFSET 7`)
	const prefix = "TIMESTAMP WITH TIME ZONE,1735689600001,water.volume,DOUBLE,"
	if got != prefix+"NULL\n"+prefix+"9007199254740993" {
		t.Errorf("DuckDB reads %s", got)
	}
	got = duckDB(t, folder, `SELECT typeof(device_time), epoch_ms(device_time) FROM 'in.parquet' LIMIT 2`)
	if got != "TIMESTAMP WITH TIME ZONE,NULL\nTIMESTAMP WITH TIME ZONE,1735689600000" {
		t.Errorf("DuckDB reads the times of the devices as %s", got)
	}
	rewrite := func(columns, options string) ([]Row, error) {
		duckDB(t, folder, fmt.Sprintf("COPY (SELECT %s FROM 'in.parquet') TO 'out.parquet' (FORMAT parquet%s)", columns, options))
		file, err := os.ReadFile(filepath.Join(folder, "out.parquet"))
		if err != nil {
			t.Fatal(err)
		}
		return read(file)
	}
	for _, c := range []struct{ columns, options string }{
		{"*", ""},
		{"*", ", COMPRESSION zstd, PARQUET_VERSION v2"},
		{"*", ", COMPRESSION gzip, ROW_GROUP_SIZE 1000000"},
		{"1 AS extra, [{a: 1, b: 2}] AS nested, * REPLACE (source::BIGINT AS source, nullif(unit, '') AS unit)", ", COMPRESSION uncompressed"},
	} {
		rows, err := rewrite(c.columns, c.options)
		if err != nil || !slices.Equal(rows, want) {
			t.Errorf("%v: got %d rows, or changed ones: %v", c, len(rows), err)
		}
	}
	rows, err := rewrite("* REPLACE (value / 2 AS value)", "")
	if err != nil || rows[8].Value != series.Int(1<<52) {
		t.Errorf("a changed value must count instead of its stale exact form: %v", err)
	}
	rows, err = rewrite("* REPLACE (NULL::VARCHAR AS device_time)", "")
	if err != nil || len(rows) != len(want) || rows[1].DeviceTime != 0 {
		t.Errorf("a column with only nulls may have any type: %v", err)
	}
	for columns, want := range map[string]string{
		"* REPLACE ('soon' AS device_time)":        `"device_time" is not a timestamp`,
		"* EXCLUDE (value)":                        `has no column "value"`,
		"* REPLACE (epoch_ms(time) AS time)":       `"time" must hold timestamps`,
		"* REPLACE (1.5::DECIMAL(9,1) AS value)":   `"value" must hold doubles or integers`,
		"* REPLACE ('nan'::DOUBLE AS value)":       `"value" is not a finite number`,
		"* REPLACE (NULL::DOUBLE AS value)":        `"value" is empty`,
		"* REPLACE (make_timestamp(1001) AS time)": `"time" is more precise than a millisecond`,
		"* REPLACE ([1] AS unit)":                  `"unit" must hold text`,
	} {
		_, err := rewrite(columns, "")
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", columns, err, want)
		}
	}
}

func TestADamagedFileIsAnError(t *testing.T) {
	file := write(t, sampleRows(t, 20))
	for size := range file {
		_, err := read(file[:size])
		if !errors.Is(err, ErrFormat) {
			t.Fatalf("the first %d bytes give %v", size, err)
		}
	}
}

func FuzzReader(f *testing.F) {
	f.Add(write(f, sampleRows(f, 20)))
	f.Fuzz(func(t *testing.T, file []byte) {
		rows, err := read(file)
		var problem *RowError
		if err != nil && !errors.Is(err, ErrFormat) && !errors.Is(err, ErrTooLarge) && !errors.As(err, &problem) {
			t.Fatalf("an error of no known kind: %v", err)
		}
		again, err := read(write(t, rows))
		if err != nil || len(again) != len(rows) {
			t.Fatalf("%d rows came back as %d: %v", len(rows), len(again), err)
		}
	})
}

func BenchmarkWriter(b *testing.B) {
	rows := sampleRows(b, 100000)
	w := NewWriter(io.Discard)
	for i := 0; b.Loop(); i++ {
		_ = w.Write(&rows[i%len(rows)])
	}
}

func BenchmarkReader(b *testing.B) {
	file := write(b, sampleRows(b, 500000))
	var r *Reader
	var row Row
	for b.Loop() {
		if r == nil || r.Read(&row) != nil {
			r, _ = NewReader(bytes.NewReader(file), int64(len(file)))
		}
	}
}
