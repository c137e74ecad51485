package app_test

import (
	"bytes"
	"encoding/json"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/domain/decoder"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/testkit/seedtest"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/core/readingfile"
)

// awkwardPieces mean something to CSV, JSON, spreadsheets, or the names of series.
var awkwardPieces = []string{
	"a", "Z", "7", "1e3", ".", ".", ",", ";", `"`, `""`, "'", "=", "+", "-", "@", `="0"`, " ", "\t", "\n", "\r", "\r\n", "\x00", "\x1b", "\x7f",
	`\`, `\u0041`, "°C", "m3", "\u00a0", "\u0085", "\u2028", "\u202e", "\ufeff", "\ufffd", "＝", "e\u0301", "😀", "[l]", "{0}",
	"time", "id", "sep=,", "INCOMPLETE:", "https://user:secret@example.com/",
}

// textSource stores measurements with random texts for one device, in each of the ways in which texts reach a node.
type textSource struct {
	*testing.T
	node
	random *rand.Rand
	device ids.Object
	at     time.Time
	stored []readingfile.Row
}

// text returns a text that is usually short, and otherwise close to the given number of bytes.
func (s *textSource) text(long int) string {
	var text strings.Builder
	for range s.random.IntN(5) {
		text.WriteString(awkwardPieces[s.random.IntN(len(awkwardPieces))])
	}
	if s.random.IntN(8) == 0 {
		text.WriteString(strings.Repeat("x", max(0, long-text.Len()+s.random.IntN(3)-1)))
	}
	return text.String()
}

// add lets produce store a measurement of a random series, and remembers it unless produce rejects it.
func (s *textSource) add(produce func(kind string, one series.Series) bool, longName, longText int) {
	kind := s.text(longText)
	one := series.Series{Fragment: s.text(longName), Name: s.text(longName), Unit: s.text(longText)}
	s.at = s.at.Add(time.Second)
	if produce(kind, one) {
		s.remember(kind, one)
	}
}

func (s *textSource) remember(kind string, one series.Series) {
	s.stored = append(s.stored, readingfile.Row{Time: s.at.UnixMilli(), Series: readingfile.SeriesName(one), Unit: one.Unit, Type: kind, Value: series.Int(1)})
}

func (s *textSource) store(shape series.Shape) bool {
	check(s.T, s.StoreHistory(s.Context(), s.device, []history.Measurement{{Shape: shape, Time: s.at, Values: []series.Number{series.Int(1)}}}))
	return true
}

func (s *textSource) fromAPI(kind string, one series.Series) bool {
	body, _ := json.Marshal(map[string]any{one.Fragment: map[string]any{one.Name: map[string]any{"value": 1, "unit": one.Unit}}})
	head, _ := json.Marshal(map[string]any{"source": map[string]string{"id": s.device.String()}, "time": s.at, "type": kind})
	reply := must[apptest.Reply](s.T)(s.api.Do(http.MethodPost, platform.MeasurementsPath, string(head[:len(head)-1])+","+string(body[1:])))
	if reply.Status >= http.StatusInternalServerError {
		s.Fatalf("%.300q: %s", body, reply.Body)
	}
	return reply.Status == http.StatusCreated && !series.IsReservedFragment(one.Fragment) // the API ignores a field "id"
}

func (s *textSource) fromDecoder(kind string, one series.Series) bool {
	values := []any{map[string]any{"seriesName": one.Name, "unit": one.Unit, "value": 1}}
	body, _ := json.Marshal(map[string]any{"measurements": []any{map[string]any{"type": kind, "series": one.Fragment, "values": values}}})
	answer, err := decoder.ParseAnswer(body, s.device, s.at)
	return err == nil && s.store(series.Shape{Type: answer.Measurements[0].Type, Series: answer.Measurements[0].Series})
}

// fromDevice accepts the names of a mapping, and a unit that a device can state.
func (s *textSource) fromDevice(kind string, one series.Series) bool {
	return !strings.ContainsAny(one.Fragment+one.Name, ". \t\n,") && one.Unit == devicetype.UnitText(lwm2m.String(one.Unit)) &&
		s.fromOldRelease(kind, one)
}

func (s *textSource) fromOldRelease(kind string, one series.Series) bool {
	return kind != "" && s.store(series.Shape{Type: kind, Series: []series.Series{one}})
}

// addRareSeries stores what earlier releases accepted but random texts hardly ever give. Each list has one time.
func (s *textSource) addRareSeries() {
	for _, all := range [][]series.Series{
		{{Fragment: "a.b", Name: "c"}, {Fragment: "a", Name: "b.c"}},
		{{Fragment: "a", Name: "b.c", Unit: "l"}, {Fragment: "a.b", Name: "c"}},
		{{Fragment: "a", Name: "b.c"}},
		{{Fragment: "time", Name: "v"}, {Fragment: "source", Name: "id"}, {Fragment: "self"}},
		{{Fragment: "long", Name: "escapes", Unit: strings.Repeat("\x7f", 1_000_000)}},
		{{Fragment: "long", Name: "lines", Unit: strings.Repeat("a,\"b\n", 150_000)}},
	} {
		s.at = s.at.Add(time.Second)
		for _, one := range all {
			s.fromOldRelease("rare", one)
			s.remember("rare", one)
		}
	}
}

// wantStored checks that a Parquet file has exactly the stored readings.
func (s *textSource) wantStored(what, path string) {
	s.Helper()
	content := must[[]byte](s.T)(os.ReadFile(path))
	file := must[*readingfile.Reader](s.T)(readingfile.NewReader(bytes.NewReader(content), int64(len(content))))
	var row readingfile.Row
	for _, want := range s.stored {
		check(s.T, file.Read(&row))
		want.Source, want.DeviceName, want.Endpoint = s.device.String(), "meter", "meter"
		if row != want {
			s.Fatalf("%s has\n%.300q\nwant\n%.300q", what, []string{row.Series, row.Unit, row.Type}, []string{want.Series, want.Unit, want.Type})
		}
	}
	if file.Read(&row) != io.EOF {
		s.Fatalf("%s has more than %d rows", what, len(s.stored))
	}
}

func TestAnyTextSurvivesTheExportTheArchiveAndTheImport(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	midnight := time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, -2)
	s := &textSource{T: t, node: n, random: seedtest.Rand(t), device: n.object(t, n.device(t, "meter")).ID, at: midnight}
	for range 200 {
		s.add(s.fromAPI, platform.MaxName, series.MaxText)
		s.add(s.fromDecoder, series.MaxText, series.MaxText)
		s.add(s.fromDevice, devicetype.MaxText, devicetype.MaxUnit)
		s.add(s.fromOldRelease, 2000, 10_000)
	}
	if len(s.stored) < 300 {
		t.Fatalf("only %d measurements were accepted", len(s.stored))
	}
	s.addRareSeries()
	dir := t.TempDir()
	exportAs := func(name string) string {
		n.runCommand(t, "measurements", "export", "--output", filepath.Join(dir, name))
		return filepath.Join(dir, name)
	}
	importAgain := func(path string) {
		n.runCommand(t, "measurements", "import", path)
		s.wantStored("the import of "+filepath.Base(path)+" beside the stored readings", exportAs("again.parquet"))
		must[apptest.Reply](t)(n.api.Expect(http.StatusNoContent, http.MethodDelete, platform.MeasurementsPath+"?source="+s.device.String(), ""))
		n.runCommand(t, "measurements", "import", path)
		s.wantStored("the import of "+filepath.Base(path), exportAs("again.parquet"))
	}
	importAgain(exportAs("export.csv"))

	s.addRareSeries() // an import into an empty history has joined the series that have the same name in files
	exported := exportAs("export.parquet")
	s.wantStored("the export", exported)
	importAgain(exported)

	n.runCommand(t, "archive", filepath.Join(dir, "archive"))
	archived := filepath.Join(dir, "archive", "tenant=management", "day="+midnight.Format(time.DateOnly), "readings.parquet")
	s.wantStored("the archive", archived)
	importAgain(archived)
}

func TestTheFirstArchiveCanBeMadeOnAFullDisk(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n, disk := onDisk(t)
	s := &textSource{T: t, node: n, device: n.object(t, n.device(t, "meter")).ID, at: time.Now().Add(-time.Hour)}
	s.fromOldRelease("meter", series.Series{Fragment: "a", Name: "b"})
	n.leave(t, disk, fullMark-1, http.StatusServiceUnavailable, "The disk is full")
	if output := n.runCommand(t, "archive", t.TempDir()); !strings.Contains(output, "Readings added: 1,") {
		t.Error(output)
	}
}
