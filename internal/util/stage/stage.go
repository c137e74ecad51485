// Package stage names the goroutines on the path of a message, so that `go tool pprof -tags` shows their shares of the CPU
// time. A stage that only one goroutine can run limits how many cores a node can use.
package stage

import (
	"context"
	"runtime/pprof"
)

// Enter names the calling goroutine, and those that it starts afterwards.
func Enter(name string) {
	pprof.SetGoroutineLabels(pprof.WithLabels(context.Background(), pprof.Labels("stage", name)))
}
