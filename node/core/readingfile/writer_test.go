package readingfile

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/parquet-go/parquet-go"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/internal/testkit/seedtest"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
)

// libraryRow is a Row as release 0.7.0 has written it with the library's own writer.
type libraryRow struct {
	Time       int64   `parquet:"time,timestamp(millisecond:utc),plain"`
	Source     string  `parquet:"source,dict"`
	DeviceName string  `parquet:"device_name,dict"`
	Series     string  `parquet:"fragment.series,dict"`
	Value      float64 `parquet:"value"`
	Unit       string  `parquet:"unit,dict"`
	Endpoint   string  `parquet:"endpoint,dict"`
	Type       string  `parquet:"type,dict"`
	DeviceTime int64   `parquet:"device_time,optional,timestamp(millisecond:utc),plain"`
	ExactValue string  `parquet:"exact_value,optional,plain"`
}

// librarySummary is like libraryRow for a summary.
type librarySummary struct {
	Time       int64   `parquet:"time,timestamp(millisecond:utc),plain"`
	Source     string  `parquet:"source,dict"`
	DeviceName string  `parquet:"device_name,dict"`
	Series     string  `parquet:"fragment.series,dict"`
	Count      int64   `parquet:"count"`
	Min        float64 `parquet:"min"`
	Max        float64 `parquet:"max"`
	Mean       float64 `parquet:"mean"`
	Last       float64 `parquet:"last"`
	Unit       string  `parquet:"unit,dict"`
	Endpoint   string  `parquet:"endpoint,dict"`
	ExactMin   string  `parquet:"exact_min,optional,plain"`
	ExactMax   string  `parquet:"exact_max,optional,plain"`
	ExactLast  string  `parquet:"exact_last,optional,plain"`
}

// wantLibraryFile checks that the library reads the given rows from a file, and that its own file of them has the same
// columns and statistics. The file must have one row group.
func wantLibraryFile[T comparable](t *testing.T, file []byte, want []T) {
	t.Helper()
	got, err := parquet.Read[T](bytes.NewReader(file), int64(len(file)))
	if err != nil || !slices.Equal(got, want) {
		t.Fatalf("the library reads %d of %d rows, or changed ones: %v", len(got), len(want), err)
	}
	var model bytes.Buffer
	err = parquet.Write(&model, want)
	if err != nil {
		t.Fatal(err)
	}
	ours, theirs := metadataOf(t, file), metadataOf(t, model.Bytes())
	for i, element := range theirs.Schema[1:] {
		element.TypeLength = ours.Schema[i+1].TypeLength // it has no meaning for these types
		if !reflect.DeepEqual(ours.Schema[i+1], element) {
			t.Errorf("a column is %+v, want %+v", ours.Schema[i+1], element)
		}
		a, b := ours.RowGroups[0].Columns[i].MetaData.Statistics, theirs.RowGroups[0].Columns[i].MetaData.Statistics
		if a.NullCount != b.NullCount || !bytes.Equal(a.MinValue, b.MinValue) || !bytes.Equal(a.MaxValue, b.MaxValue) {
			t.Errorf("%s has the statistics %+v, want %+v", element.Name, a, b)
		}
	}
}

func randomNumber(random *rand.Rand) series.Number {
	if random.IntN(50) == 0 {
		return series.Int(1<<60 + random.Int64N(1000))
	}
	n, _ := series.Double(random.NormFloat64()) // it is finite
	return n
}

// The fleets need each width of indexes, and the largest one needs no dictionary.
func TestFilesEqualThoseOfTheLibrary(t *testing.T) {
	suite.Integration(t)
	random := seedtest.Rand(t)
	for _, devices := range []int{1, 3, 300, 100_000, 1 << 40} {
		rows := make([]Row, 1+random.IntN(1000)+min(10*devices, indexRows))
		var want []libraryRow
		for i := range rows {
			device := []int{i, random.Int()}[random.IntN(2)] % devices
			r := Row{
				Time: random.Int64N(series.MaxTime), Source: fmt.Sprint(device), DeviceName: fmt.Sprint("Zähler ", device/2, i/90_000), Endpoint: "e",
				Series: fmt.Sprint("a.", i%3), Value: randomNumber(random), Unit: fmt.Sprint(i % 2), Type: "t", DeviceTime: random.Int64N(3) * int64(i),
			}
			rows[i] = r
			nearest, exact := splitNumber(r.Value)
			want = append(want, libraryRow{r.Time, r.Source, r.DeviceName, r.Series, nearest, r.Unit, r.Endpoint, r.Type, r.DeviceTime, exact})
		}
		file := write(t, rows)
		wantLibraryFile(t, file, want)
		got, err := read(file)
		if err != nil || !slices.Equal(got, rows) {
			t.Errorf("%d devices: %d rows came back as %d rows, or changed: %v", devices, len(rows), len(got), err)
		}
	}
}

func TestSummariesEqualThoseOfTheLibrary(t *testing.T) {
	random := seedtest.Rand(t)
	var file bytes.Buffer
	w := NewSummaryWriter(&file)
	var want []librarySummary
	for i := range 500 {
		s := api.Summary{
			Start: int64(i), Source: ids.Object(random.Uint64()), SourceName: fmt.Sprint("n", i%7), Endpoint: fmt.Sprint("e", i%5),
			Series: series.Series{Fragment: "a", Name: fmt.Sprint(i % 3), Unit: "l"},
		}
		s.Count = 3
		s.Min, s.Max, s.Last = randomNumber(random), randomNumber(random), randomNumber(random)
		s.Mean = random.NormFloat64()
		row := librarySummary{
			Time: s.Start, Source: s.Source.String(), DeviceName: s.SourceName, Series: SeriesName(s.Series), Count: 3, Mean: s.Mean, Unit: "l", Endpoint: s.Endpoint,
		}
		row.Min, row.ExactMin = splitNumber(s.Min)
		row.Max, row.ExactMax = splitNumber(s.Max)
		row.Last, row.ExactLast = splitNumber(s.Last)
		want = append(want, row)
		err := w.Write(&s)
		if err != nil {
			t.Fatal(err)
		}
	}
	err := w.Close()
	if err != nil {
		t.Fatal(err)
	}
	wantLibraryFile(t, file.Bytes(), want)
}

func TestDevicesThatReturnInOneOrderTakeLittleSpace(t *testing.T) {
	const devices = 1001
	rows := make([]Row, 24*devices)
	for i := range rows {
		name := fmt.Sprint("meter-", i%devices)
		rows[i] = Row{Time: int64(i / devices), Source: name, DeviceName: name, Endpoint: name}
	}
	size := len(write(t, rows))
	if size > len(rows) {
		t.Errorf("%d rows take %d bytes", len(rows), size)
	}
}

func TestWholeDoublesBecomeTheSameNumbersAsOthers(t *testing.T) {
	for _, v := range []float64{0, math.Copysign(0, -1), 1, -1000, 0.5, 1e12 - 1, 1e12, -1e12, 1 << 53, 1e300, math.Inf(1), math.NaN()} {
		got, gotErr := numberOf(v)
		want, wantErr := series.Double(v)
		if got != want || gotErr != wantErr {
			t.Errorf("%g becomes %v, want %v", v, got, want)
		}
	}
}
