package readingfile

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"

	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
)

func metadataOf(t *testing.T, file []byte) *format.FileMetaData {
	opened, err := parquet.OpenFile(bytes.NewReader(file), int64(len(file)))
	if err != nil {
		t.Fatal(err)
	}
	return opened.Metadata()
}

func TestNoColumnIsDeltaEncoded(t *testing.T) {
	var summaries bytes.Buffer
	w := NewSummaryWriter(&summaries)
	if w.Write(&api.Summary{Start: 1}) != nil || w.Close() != nil {
		t.Fatal("the summary was not written")
	}
	for _, file := range [][]byte{write(t, []Row{{Time: 1, DeviceTime: 2}}), summaries.Bytes()} {
		for _, column := range metadataOf(t, file).RowGroups[0].Columns {
			if strings.Contains(fmt.Sprint(column.MetaData.Encoding), "DELTA") {
				t.Errorf("%v has the encodings %v", column.MetaData.PathInSchema, column.MetaData.Encoding)
			}
		}
	}
}

func TestLongTextsFillNeitherTheFooterNorTheRowGroups(t *testing.T) {
	units := []string{strings.Repeat("u", 40_000), strings.Repeat("v", 40_000)}
	rows := make([]Row, 1000)
	for i := range rows {
		rows[i] = Row{Time: int64(i), Series: "a.b", Unit: units[i%2]}
	}
	file := write(t, rows)
	got, err := read(file)
	if err != nil || !slices.Equal(got, rows) {
		t.Fatalf("%d rows were read: %v", len(got), err)
	}
	groups := metadataOf(t, file).RowGroups
	if len(groups) != 1 || len(file) > 20_000 || string(groups[0].Columns[3].MetaData.Statistics.MaxValue) != "a.b" {
		t.Errorf("the file has %d bytes and %d row groups, or lacks the bounds of short texts", len(file), len(groups))
	}
}

func TestAFileWithLongTextsInItsPageHeadersCanBeRead(t *testing.T) {
	var file bytes.Buffer
	unit := strings.Repeat("u", 1<<20)
	err := parquet.Write(&file, []libraryRow{{Unit: unit}})
	if err != nil {
		t.Fatal(err)
	}
	got, err := read(file.Bytes())
	if err != nil || len(got) != 1 || got[0].Unit != unit {
		t.Errorf("%d rows were read: %v", len(got), err)
	}
}

func TestATrustedFileMayExpandWithoutALimit(t *testing.T) {
	suite.Integration(t)
	rows := make([]Row, 150)
	for i := range rows {
		rows[i].Unit = fmt.Sprint(strings.Repeat("u", 1<<20), i)
	}
	file := write(t, rows)
	r, err := NewReader(Trusted{bytes.NewReader(file)}, int64(len(file)))
	for i := 0; err == nil; i++ {
		var row Row
		err = r.Read(&row)
		if err == nil && row != rows[i] || err == io.EOF && i != len(rows) {
			t.Fatalf("row %d differs", i)
		}
	}
	if err != io.EOF {
		t.Fatal(err)
	}
}
