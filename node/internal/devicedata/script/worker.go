//go:build !(mips || mipsle || mips64 || mips64le || ppc64)

package script

import (
	"encoding/gob"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const (
	repliesFD = 3

	guardPeriod = 5 * time.Millisecond
	// interruptGrace is the CPU time in which QuickJS must obey an interrupt. Some built-in functions never do.
	interruptGrace = 50 * time.Millisecond
	// maxGoStack holds maxFrames on arm64, where they are largest.
	maxGoStack = 16 << 20
	// QuickJS does not count the variables of running functions, nor what its allocator keeps. So a
	// worker also watches how its process grows: during a run, and what stays after one.
	maxGrowth, maxLastingGrowth = 56 << 20, 28 << 20
)

// A worker answers the requests of its node, one at a time.
type worker struct {
	engine   *engine
	replies  *gob.Encoder
	clock    cpuClock
	statm    *os.File
	baseline int // bytes of memory before the first script
}

// serve works until a pipe fails, which means that the node is gone. Otherwise the node ends the process.
func serve() (err error) {
	isolateProcess()
	runtime.LockOSThread()
	w := worker{replies: gob.NewEncoder(os.NewFile(repliesFD, "replies")), clock: threadClock(unix.Gettid())}
	if w.statm, err = os.Open("/proc/self/statm"); err != nil {
		return err
	}
	if w.engine, err = newEngine(); err != nil {
		return err
	}
	debug.FreeOSMemory() // the garbage of other packages' init
	w.baseline = w.growth()
	requests := gob.NewDecoder(os.Stdin)
	for r := (reply{}); ; {
		if err := w.replies.Encode(&r); err != nil {
			return err
		}
		var q request
		if err := requests.Decode(&q); err != nil {
			return err
		}
		r = w.answer(&q)
	}
}

// isolateProcess needs no privilege, and no system call that the systemd unit forbids.
// A worker can do without each step that fails.
func isolateProcess() {
	// systemd signals all processes of a unit, but the node still needs its workers while it stops.
	signal.Ignore(syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	_ = os.WriteFile("/proc/self/oom_score_adj", []byte("1000"), 0)
	_ = os.WriteFile("/proc/self/comm", []byte(workerName), 0)
	_ = os.Setenv("TZ", "UTC0") // the engine's libc would read /etc/localtime
	runtime.GOMAXPROCS(2)       // the script and its guard
	debug.SetGCPercent(50)
	debug.SetMaxStack(maxGoStack)
	// Go opens all files with FD_CLOEXEC. The others come from whoever has started the node.
	files, _ := os.ReadDir("/proc/self/fd")
	for _, file := range files {
		fd, _ := strconv.Atoi(file.Name())
		if flags, err := unix.FcntlInt(uintptr(fd), unix.F_GETFD, 0); err == nil && fd > repliesFD && flags&unix.FD_CLOEXEC == 0 {
			_ = unix.Close(fd)
		}
	}
}

// answer runs a request under a guard. If the guard cannot stop the script, it replies itself, and answer does not return.
func (w *worker) answer(q *request) (r reply) {
	if !q.HasSource && w.engine.cache.programs[q.Hash] == nil {
		return reply{NeedsSource: true}
	}
	var log logBuffer
	began, interrupted := w.clock.read(), false
	complete := func(r reply, last bool) reply {
		r.Log, r.Took, r.Last = log.String(), w.clock.read()-began, last
		return r
	}
	watch(guardPeriod, func() {
		switch used := w.clock.read() - began; {
		case w.growth() > maxGrowth:
			w.abandon(complete(outgrown(), true))
		case used > q.CPU+interruptGrace:
			w.abandon(complete(timedOut(q.CPU), true))
		case used > q.CPU:
			interrupted = true
			w.engine.interrupt()
		}
	}, func() {
		var err error
		if r.JSON, err = w.engine.run(q, &log); err != nil {
			r.Failure = describeError(err)
		}
	})
	if interrupted {
		r = timedOut(q.CPU)
	}
	return complete(r, w.growth() > maxLastingGrowth)
}

// abandon sends the last reply, and exits in the middle of a script.
func (w *worker) abandon(r reply) {
	_ = w.replies.Encode(&r) // if the node is gone, nobody needs it
	os.Exit(1)
}

// outgrown names what has made the process too large.
func outgrown() reply {
	var stats runtime.MemStats
	if runtime.ReadMemStats(&stats); stats.StackInuse >= maxGoStack {
		return reply{Result: Result{Failure: stackFailure}}
	}
	return reply{Result: Result{Failure: memoryFailure}}
}

// growth returns the bytes of resident memory beyond the baseline, without the pages of the executable.
func (w *worker) growth() int {
	var text [128]byte
	var size, resident, shared int
	n, _ := unix.Pread(int(w.statm.Fd()), text[:], 0)
	_, _ = fmt.Sscan(string(text[:max(n, 0)]), &size, &resident, &shared) // without figures, the engine's own limit remains
	return (resident-shared)*os.Getpagesize() - w.baseline
}
