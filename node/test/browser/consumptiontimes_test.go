package browser

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"dormouse/bench/load"
	"dormouse/bench/server"
	"dormouse/bench/server/servertest"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/metering"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/app/apptest"
	"dormouse/node/service/consumption"
	"dormouse/persistence/store"
)

// TestConsumptionExportTimes prints what the export of a month of half-hour readings costs a node on one core, for a
// tenth of METERS meters and for all of them. It fails if an export misses the goal for its time or its memory.
//
// The first export also fills the store's block cache, which is empty after the start and has its own limit. Its memory
// is therefore printed, but not compared with the goal.
func TestConsumptionExportTimes(t *testing.T) {
	meters, err := strconv.Atoi(os.Getenv("METERS"))
	if err != nil {
		t.Skip("make consumption-export measures this")
	}
	now := time.Now().UTC()
	from, to, period := metering.ByMonth.Add(now, -1), metering.ByMonth.Start(now), "period=month"
	if os.Getenv("RECENT") != "" {
		from, to, period = metering.ByDay.Add(now, -31), metering.ByDay.Start(now), "period=day&sumPeriods=true"
	}
	address := fmt.Sprintf("%s?%s&dateFrom=%s&dateTo=%s&unit=l&", consumption.ExportPath, period, metering.ByDay.Name(from), metering.ByDay.Name(to))
	for _, count := range []int{meters / 10, meters} {
		t.Run(fmt.Sprint(count, " meters"), func(t *testing.T) {
			f := startMeterFleet(t, count, from, to)
			idle, cancel := context.WithTimeout(t.Context(), 10*time.Second)
			defer cancel()
			fmt.Println("without an export:", f.serveUpdates(t, idle))
			const intervals = "series=W.use&kind=interval&interval=30m&format="
			for i, query := range []string{intervals + "csv", intervals + "csv", intervals + "xlsx", "series=W.total&kind=total&format=csv"} {
				isCold := i == 0
				fmt.Printf("%d meters, %s, empty cache %v:\n  %s\n", count, query, isCold, f.timeExport(t, address+query, isCold))
			}
		})
	}
}

// meterFleet is a node process on one core, with registered meters that have attributes and readings.
type meterFleet struct {
	*node
	process *server.Process
	devices *load.Generator
	count   int
}

func startMeterFleet(t *testing.T, count int, from, to time.Time) *meterFleet {
	must := func(err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("DORMOUSE_PASSWORD", apptest.AdminPassword)
	process, err := server.Start(t.Context(), server.Options{Program: servertest.Build(t), Dir: t.TempDir(), Begin: server.OnCPU(0)})
	must(err)
	t.Cleanup(func() { process.Close() })
	devices, err := load.Open(load.Options{Target: process.CoAP(), Devices: count})
	must(err)
	t.Cleanup(func() { devices.Close() })
	_, err = devices.Register(t.Context(), 0, count, 256)
	must(err)
	address := strings.TrimPrefix(process.API(), "http://")
	f := &meterFleet{&node{API: apptest.NewAPI(address), address: address}, process, devices, count}
	f.Client.Timeout = 0
	list := f.deviceIDs(t)
	must(f.addAttributes(list))
	must(process.Stop())
	must(storeReadings(t, process.Data(), list, from, to))
	must(process.Start(t.Context()))
	f.searchable(t, "")
	return f
}

func (f *meterFleet) deviceIDs(t *testing.T) (list []ids.Object) {
	f.searchable(t, "")
	for cursor := ""; list == nil || cursor != ""; {
		var found api.Found
		f.readJSON(t, platform.DevicesPath+"?q=sort:new&pageSize=2000&cursor="+cursor, &found)
		for _, d := range found.Devices {
			id, _ := ids.ParseObject(d.ID) // the API's IDs are valid
			list = append(list, id)
		}
		if cursor = found.Cursor; len(list) == 0 {
			t.Fatal("the node lists no devices")
		}
	}
	return list
}

func (f *meterFleet) addAttributes(list []ids.Object) error {
	var requests errgroup.Group
	requests.SetLimit(16)
	for i, id := range list {
		requests.Go(func() error {
			body := fmt.Sprintf(`{"dormouse_Attributes":{"customer":"%08d","address":"%d Harbour Street"}}`, i, i)
			_, err := f.Expect(http.StatusOK, http.MethodPut, platform.ObjectsPath+"/"+id.String(), body)
			return err
		})
	}
	return requests.Wait()
}

// storeReadings writes the half-hour readings of all meters into the data directory of a stopped node, which is much
// faster than uploading them. As on a running node, readings are compacted two days after the end of their time bucket.
func storeReadings(t *testing.T, dir string, meters []ids.Object, from, to time.Time) error {
	s, err := store.Open(store.Options{Dir: dir, BallastBytes: -1})
	if err != nil {
		return err
	}
	shape := series.Shape{Type: "water", Series: []series.Series{
		{Fragment: "W", Name: "total", Unit: "l"}, {Fragment: "W", Name: "use", Unit: "l"},
	}}
	random, firstOpen := rand.New(rand.NewPCG(1, 1)), series.BucketOf(time.Now().Add(-48*time.Hour).UnixMilli())
	const step = int64(30 * time.Minute / time.Millisecond)
	for i := 0; i < len(meters) && err == nil; i++ {
		var batch wire.Batch
		var chunk []series.Point
		device, total := meters[i], random.Int64N(1e6)
		batch.Put(wire.ClassShape, binary.BigEndian.AppendUint32(device.Append([]byte{0, 0}), 1), shape.Append(nil))
		key := func(at int64) []byte { return series.Key{Device: device, Time: at}.Append(nil, 0) }
		for at := from.UnixMilli(); at <= to.UnixMilli(); at += step {
			use := random.Int64N(20)
			total += use
			row := series.Row{Shape: 1, Values: []series.Number{series.Int(total), series.Int(use)}}
			if series.BucketOf(at) >= firstOpen {
				batch.Put(wire.ClassMeasurement, key(at), row.Append(nil))
				continue
			}
			if chunk = append(chunk, series.Point{Time: at, Row: row}); at == to.UnixMilli() || series.BucketOf(at+step) != series.BucketOf(at) {
				batch.Put(wire.ClassChunk, key(chunk[0].Time), series.AppendChunk(nil, chunk))
				chunk = chunk[:0]
			}
		}
		err = s.Commit([]wire.ShardBatch{{Shard: s.Shards().OfObject(device), Batch: &batch}}, false)
	}
	return errors.Join(err, s.Compact(t.Context()), s.Close())
}

// serveUpdates lets the meters send 500 Updates per second until the context ends, and describes their latency.
func (f *meterFleet) serveUpdates(t *testing.T, during context.Context) string {
	var worst load.Latency
	for during.Err() == nil {
		r, err := f.devices.Run(t.Context(), load.Traffic{Kind: load.Update, Rate: 500, Duration: 2 * time.Second})
		if err != nil || r.Failed() > 0 {
			t.Errorf("Updates have failed: %v, %v", &r, err)
			break
		}
		worst.Median, worst.P99 = max(worst.Median, r.Latency.Median), max(worst.P99, r.Latency.P99)
	}
	return fmt.Sprintf("Updates in the worst two seconds: median %s, p99 %s", worst.Median, worst.P99)
}

// timeExport downloads an export while the meters send Updates, and describes what it has cost.
func (f *meterFleet) timeExport(t *testing.T, address string, isCold bool) string {
	meter := f.process.Meter()
	memoryBefore, _ := meter.Memory()
	cpuBefore, begun, peak := cpuOf(t, meter), time.Now(), memoryBefore
	exporting, finish := context.WithCancel(t.Context())
	defer finish()
	var background errgroup.Group
	var reply apptest.Reply
	var took time.Duration
	background.Go(func() (err error) {
		defer finish()
		reply, err = f.Expect(http.StatusOK, http.MethodGet, address, "")
		took = time.Since(begun)
		return err
	})
	background.Go(func() error {
		for timing.Sleep(exporting, 50*time.Millisecond) {
			memory, _ := meter.Memory()
			peak = max(peak, memory)
		}
		return nil
	})
	updates := f.serveUpdates(t, exporting)
	if err := background.Wait(); err != nil {
		t.Fatal(err)
	}
	additional := (peak - memoryBefore) >> 20
	if rows := bytes.Count(reply.Body, []byte(" Harbour Street,")); strings.HasSuffix(address, "csv") &&
		(rows != f.count || bytes.Contains(reply.Body, []byte("gap")) || bytes.Contains(reply.Body, []byte("missing"))) {
		t.Errorf("the export has %d rows, or flags: %.300s", rows, reply.Body)
	}
	if took > 3*time.Minute || additional > 200 && !isCold {
		t.Error("the export has missed the goal of three minutes and 200 MiB")
	}
	return fmt.Sprintf("%.1f s, %.1f s of CPU, %d MiB of additional memory, a file of %.1f MiB; %s",
		took.Seconds(), (cpuOf(t, meter)-cpuBefore)/1000, additional, float64(len(reply.Body))/(1<<20), updates)
}
