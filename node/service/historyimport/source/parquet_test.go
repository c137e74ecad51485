package source

import (
	"bytes"
	"math"
	"testing"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/deprecated"
)

func parquetOf[T any](t *testing.T, rows []T, options ...parquet.WriterOption) string {
	var file bytes.Buffer
	must(t, parquet.Write(&file, rows, options...))
	return file.String()
}

// int96Noon is 2025-01-01T12:00:00.25.
var int96Noon = deprecated.Int96{43_200_250_000_000 & math.MaxUint32, 43_200_250_000_000 >> 32, 2460677}

func TestAnExportThatAnotherProgramHasRewritten(t *testing.T) {
	type row struct {
		Time       deprecated.Int96 `parquet:"time"`
		Source     float64          `parquet:"source"`
		Series     string           `parquet:"fragment.series"`
		Value      int64            `parquet:"value,decimal(3:18)"`
		Endpoint   string           `parquet:"endpoint,optional"`
		DeviceTime *bool            `parquet:"device_time"`
	}
	file := parquetOf(t, []row{{int96Noon, 1e18, "w.v", -1204510, "m", nil}, {int96Noon, 4711, "w.v", 5, "", nil}, {int96Noon, 1e18, "w.v", 0, "", nil}})
	expect(t, file, "timeZone=Europe/Berlin", "1 endpoint:m 2025-01-01T12:00:00.25 w w/v=-1204.51[]", "2 id:4711 2025-01-01T12:00:00.25 w w/v=0.005[]",
		`row 3, column "source": the cell is a floating-point number`)
}

func TestTheOptionsApplyToAnyParquetFile(t *testing.T) {
	type row struct {
		Tags  []struct{ Key, Value string } `parquet:"tags"`
		Meter uint64                        `parquet:"Zähler"`
		UUID  [16]byte                      `parquet:"uuid,uuid"`
		Day   int32                         `parquet:"day,date"`
		From  string                        `parquet:"from"`
		To    string                        `parquet:"to"`
		Local int64                         `parquet:"local,timestamp(microsecond:local)"`
		Old   deprecated.Int96              `parquet:"old"`
		Nanos int64                         `parquet:"nanos"`
		Heat  float32                       `parquet:"heat [°C]"`
		Sum   [5]byte                       `parquet:"sum,decimal(2:10)"`
		Text  string                        `parquet:"text"`
		IsOn  bool                          `parquet:"on"`
		NaN   float64                       `parquet:"nan"`
	}
	rows := []row{{
		Meter: math.MaxUint64, UUID: [16]byte{15: 1}, Day: 20089, From: "23:45", To: "00:00", Local: 1735689600500999, Old: int96Noon,
		Nanos: 1735689600000000000, Heat: 21.7, Sum: [5]byte{0xff, 0xff, 0xff, 0xff, 0x6a}, Text: "12,5", NaN: math.NaN(),
	}}
	file := parquetOf(t, rows)
	const heat = "device=m&series=heat%3Dw.v&"
	const nanos = "timeColumn=nanos&timeFormat=unix-ns&"
	for query, want := range map[string]string{
		nanos + "deviceColumn=Zähler&series=heat%3Dw.v":                 "endpoint:18446744073709551615 2025-01-01T00:00:00 w w/v=21.7[°C]",
		nanos + "deviceColumn=3&series=sum%3Dw.v":                       "endpoint:00000000-0000-0000-0000-000000000001 2025-01-01T00:00:00 w w/v=-1.5[]",
		nanos + "device=m&series=text%3Dw.v":                            "=12.5[",
		nanos + "device=m&series=nan%3Dw.v":                             `"NaN" is not a number`,
		nanos + "device=m&series=on%3Dw.v":                              "BOOLEAN",
		nanos + "device=m&series=tags%3Dw.v":                            `"tags" holds lists or structures`,
		heat + "timeColumn=local&timeZone=Europe/Berlin":                "2024-12-31T23:00:00.5 ",
		heat + "timeColumn=old":                                         "specify the option timeZone",
		heat + "dateColumn=day&timeColumn=to&timeZone=UTC":              "set the option midnight",
		heat + "dateColumn=day&timeColumn=to&timeZone=UTC&midnight=end": "2025-01-02T00:00:00",
		"": `The file has the columns "tags", "Zähler", "uuid"`,
	} {
		expect(t, file, query, want)
	}
	ofSpark := parquetOf(t, rows, parquet.KeyValueMetadata("org.apache.spark.version", "4.0.0"))
	expect(t, ofSpark, heat+"timeColumn=old&timeZone=Europe/Berlin", "2025-01-01T12:00:00.25")
}
