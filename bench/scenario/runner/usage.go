package runner

import (
	"context"
	"os"
	"sync/atomic"
	"time"

	"dormouse/bench/scenario/results"
	"dormouse/bench/server"
	"dormouse/internal/util/timing"
)

// usage reads what the server and this process use. What cannot be read stays
// zero, which a report shows as not measured.
type usage struct {
	meter   server.Meter
	others  []*server.Process // further nodes, which add to it
	cpu     time.Duration     // at the last reading
	earlier time.Duration     // CPU time of the processes that were killed
	disk    atomic.Int64
}

func (u *usage) read(at time.Duration) results.Usage {
	if cpu, err := u.meter.CPU(); err == nil {
		u.cpu = u.earlier + cpu
	}
	own := server.Meter{PID: os.Getpid()}
	now := results.Usage{At: at, CPU: u.cpu, Disk: u.disk.Load()}
	now.Memory, _ = u.meter.Memory()
	for _, p := range u.others {
		cpu, _ := p.Meter().CPU()
		memory, _ := p.Meter().Memory()
		now.CPU += cpu
		now.Memory += memory
	}
	now.OwnCPU, _ = own.CPU()
	now.OwnMemory, _ = own.Memory()
	return now
}

func (u *usage) restarted(pid int) {
	u.meter.PID = pid
	u.earlier = u.cpu
}

// watchDisk runs beside the devices: a walk through a directory would delay them.
func (u *usage) watchDisk(ctx context.Context) {
	for range timing.Ticks(ctx.Done(), time.Second) {
		u.readDisk()
	}
}

func (u *usage) readDisk() {
	size, _ := server.Meter{Data: u.meter.Data}.Disk()
	for _, p := range u.others {
		more, _ := server.Meter{Data: p.Data()}.Disk()
		size += more
	}
	u.disk.Store(size)
}
