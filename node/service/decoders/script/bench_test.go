package script

import (
	"bytes"
	_ "embed"
	"encoding/hex"
	"os"
	"testing"
)

//go:embed testdata/typical.js
var typical string

// BenchmarkTypicalScript reports the calls for each second of CPU, of node and worker together. The goal is 1000.
func BenchmarkTypicalScript(b *testing.B) {
	p := openPool(b, Options{})
	call := newCall(typical)
	call.Bytes, _ = hex.DecodeString("015f02ffe7036404279405000186a010cafe00011101206955b900000c0000012c000700090001")
	node, worker := processClock(os.Getpid()), processClock(idleWorker(b, p).command.Process.Pid)
	began := node.read() + worker.read()
	for b.Loop() {
		if r, err := p.Run(b.Context(), call); err != nil || !bytes.Contains(r.JSON, []byte(`"litres":300`)) {
			b.Fatalf("%s %s %v", r.JSON, r.Failure, err)
		}
	}
	if worker.read() == 0 {
		b.Fatal("the worker was replaced, so it leaks memory")
	}
	b.ReportMetric(float64(b.N)/(node.read()+worker.read()-began).Seconds(), "calls/cpu-s")
}
