//go:build servers

package historytest

import (
	"bufio"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	benchapi "dormouse/bench/api"
	"dormouse/bench/server"
	"dormouse/node/core/readingfile"
	"dormouse/node/service/dataout/dataouttest"
)

var (
	program  = flag.String("program", "", "the path of the program dormouse")
	meters   = flag.Int("meters", 10_000, "the number of meters")
	readings = flag.Int("readings", 1000, "the number of readings of each meter")
	interval = flag.Duration("interval", time.Hour, "the time between two readings of a meter")
	profile  = flag.String("import-profile", "", "a file for a CPU profile of the first seconds of the import")
)

// writeReadings writes an export in which all meters report a running total, oldest first.
func writeReadings(b *testing.B, path string) {
	file, err := os.Create(path)
	must(b, err)
	to := bufio.NewWriter(file)
	fmt.Fprintln(to, "time,source,device_name,fragment.series,value,unit,endpoint,type")
	random := rand.New(rand.NewPCG(1, 2))
	litres := make([]int, *meters)
	first := time.Now().UTC().Truncate(time.Hour).Add(-time.Duration(*readings) * *interval)
	for i := range *readings {
		at := first.Add(time.Duration(i) * *interval).Format("2006-01-02T15:04:05.000Z")
		for meter := range litres {
			litres[meter] += random.IntN(40)
			name := meterName(meter)
			fmt.Fprintf(to, "%s,%d,%s,water.volume,%d.%03d,m3,%s,water\n", at, 1<<40+meter, name, litres[meter]/1000, litres[meter]%1000, name)
		}
	}
	must(b, to.Flush())
	must(b, file.Close())
}

func openFile(b *testing.B, path string) *os.File {
	file, err := os.Open(path)
	must(b, err)
	b.Cleanup(func() { file.Close() })
	return file
}

// measure prints what a step costs the server's process, and returns the readings per second.
func measure(b *testing.B, name string, of server.Meter, step func()) float64 {
	cpuBefore, err := of.CPU()
	must(b, err)
	began := time.Now()
	step()
	took := time.Since(began)
	cpu, err := of.CPU()
	must(b, err)
	peak, err := of.PeakMemory()
	must(b, err)
	count := float64(*meters * *readings)
	fmt.Printf("%-24s %6.1f s %10.0f readings/s %6.2f µs of CPU each, peak memory so far %4d MiB\n",
		name, took.Seconds(), count/took.Seconds(), float64((cpu-cpuBefore).Microseconds())/count, peak>>20)
	return count / took.Seconds()
}

func measureImport(b *testing.B, name string, n node, path string, wantAdded int) float64 {
	return measure(b, name, n.Meter(), func() {
		totals := n.load("", openFile(b, path))
		if totals.Added != wantAdded || totals.Added+totals.Present != *meters**readings {
			b.Fatalf("%s: %+v", name, totals)
		}
	})
}

func measureExport(b *testing.B, n node, path string) float64 {
	file, err := os.Create(path)
	must(b, err)
	defer file.Close()
	rate := measure(b, "export to Parquet", n.Meter(), func() { n.download(exportParquet, file) })
	size, err := file.Seek(0, io.SeekEnd)
	must(b, err)
	reader, err := readingfile.NewReader(file, size)
	must(b, err)
	if reader.Rows() != int64(*meters**readings) {
		b.Fatalf("the export has %d rows", reader.Rows())
	}
	return rate
}

// measurePostgres copies a file into a table with a primary key and out again. Its figures cover only the connection's process.
func measurePostgres(b *testing.B, path string) (in, out float64) {
	postgres := dataouttest.StartPostgres(b, dataouttest.Options{Settings: "shared_buffers = 1GB\nmax_wal_size = 8GB"})
	defer postgres.Stop()
	postgres.Query(`CREATE TABLE readings (time timestamptz, source bigint, device_name text, series text, value float8,
		unit text, endpoint text, type text, PRIMARY KEY (source, series, time))`)
	conn := postgres.Connect()
	defer conn.Close(b.Context())
	backend := server.Meter{PID: int(conn.PID())}
	in = measure(b, "PostgreSQL's COPY FROM", backend, func() {
		tag, err := conn.CopyFrom(b.Context(), openFile(b, path), "COPY readings FROM STDIN (FORMAT csv, HEADER)")
		must(b, err)
		if tag.String() != "COPY "+strconv.Itoa(*meters**readings) {
			b.Fatal(tag)
		}
	})
	out = measure(b, "PostgreSQL's COPY TO", backend, func() {
		_, err := conn.CopyTo(b.Context(), io.Discard, "COPY readings TO STDOUT (FORMAT csv, HEADER)")
		must(b, err)
	})
	return in, out
}

// startProfile saves a CPU profile of the node's next seconds, and returns a function that waits for it.
func startProfile(b *testing.B, n node) (wait func()) {
	if *profile == "" {
		return func() {}
	}
	saved := make(chan error, 1)
	go func() {
		content, err := benchapi.CPUProfile(b.Context(), n.API(), 10*time.Second)
		if err == nil {
			err = os.WriteFile(*profile, content, 0o600)
		}
		saved <- err
	}()
	return func() { must(b, <-saved) }
}

// BenchmarkHistory is run by `make bench-history`.
func BenchmarkHistory(b *testing.B) {
	if *program == "" {
		b.Skip("make bench-history runs this")
	}
	table := filepath.Join(b.TempDir(), "readings.csv")
	parquet := filepath.Join(b.TempDir(), "readings.parquet")
	writeReadings(b, table)
	count := *meters * *readings
	fmt.Printf("\n%d readings of %d meters\n", count, *meters)

	n, stop := startCluster(b, *program, 1, *meters)
	idle, err := n.Meter().PeakMemory()
	must(b, err)
	fmt.Printf("the node's peak memory before the import is %d MiB\n", idle>>20)
	awaitProfile := startProfile(b, n)
	fromCSV := measureImport(b, "import from CSV", n, table, count)
	awaitProfile()
	export := measureExport(b, n, parquet)
	measureImport(b, "the same import again", n, table, 0)
	stop()

	n, stop = startCluster(b, *program, 1, *meters)
	fromParquet := measureImport(b, "import from Parquet", n, parquet, count)
	stop()

	copyIn, copyOut := measurePostgres(b, table)
	fmt.Printf("the import is %.1f times as fast as COPY FROM from CSV, and %.1f times from Parquet (goal: 2, and 200 000 readings/s)\n",
		fromCSV/copyIn, fromParquet/copyIn)
	fmt.Printf("the export is %.1f times as fast as COPY TO (goal: a million readings/s)\n", export/copyOut)
	b.ReportMetric(0, "ns/op")
}
