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
	// interruptGrace is the CPU time that QuickJS gets to react to an interrupt before the worker
	// exits. Some built-in functions never check for interrupts.
	interruptGrace = 50 * time.Millisecond
	// maxGoStack is the Go stack limit of a worker. It is large enough for maxFrames JavaScript frames
	// on arm64, where the frames are largest.
	maxGoStack = 16 << 20
	// maxGrowth and maxLastingGrowth limit how many bytes a worker process may grow during a run and after a
	// run. QuickJS's own memory limit is not enough, because it covers neither the variables of running
	// functions nor the memory that its allocator retains.
	maxGrowth, maxLastingGrowth = 56 << 20, 28 << 20
)

// A worker holds the state of a script worker process, which handles the node's requests one at a time.
type worker struct {
	engine   *engine
	replies  *gob.Encoder
	clock    cpuClock
	statm    *os.File
	baseline int // the resident memory before the first script, in bytes
}

// serve is the main loop of a worker process. It handles requests until a pipe fails, which means that
// the node has exited. Normally it does not return, because the node kills the process.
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
	debug.FreeOSMemory() // release the garbage from other packages' init functions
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

// isolateProcess prepares the worker process for running untrusted scripts: it ignores termination
// signals, makes the process the OOM killer's first choice, and closes inherited files. It needs no
// privileges and no system call that the systemd unit forbids. Errors are ignored, because the worker
// can run without any of these steps.
func isolateProcess() {
	// systemd signals all processes of a unit, but the node still needs its workers while it stops.
	signal.Ignore(syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	_ = os.WriteFile("/proc/self/oom_score_adj", []byte("1000"), 0)
	_ = os.WriteFile("/proc/self/comm", []byte(workerName), 0)
	_ = os.Setenv("TZ", "UTC0") // otherwise the engine's libc would read /etc/localtime
	runtime.GOMAXPROCS(2)       // one for the script and one for its watchdog
	debug.SetGCPercent(50)
	debug.SetMaxStack(maxGoStack)
	// Go opens all files with FD_CLOEXEC, so any other file was inherited from the process that started
	// the node.
	files, _ := os.ReadDir("/proc/self/fd")
	for _, file := range files {
		fd, _ := strconv.Atoi(file.Name())
		if flags, err := unix.FcntlInt(uintptr(fd), unix.F_GETFD, 0); err == nil && fd > repliesFD && flags&unix.FD_CLOEXEC == 0 {
			_ = unix.Close(fd)
		}
	}
}

// answer runs one request while a watchdog enforces the CPU and memory limits, and returns the reply.
// If the watchdog cannot stop the script, the watchdog sends the reply itself and exits the process.
func (w *worker) answer(q *request) (r reply) {
	if !q.HasSource && w.engine.cache.programs[q.Hash] == nil {
		return reply{NeedsSource: true}
	}
	var log logBuffer
	began := w.clock.read()
	interrupted := false
	complete := func(r reply, last bool) reply {
		r.Log, r.Took, r.Last = log.String(), w.clock.read()-began, last
		return r
	}
	watch(guardPeriod, func() {
		switch used := w.clock.read() - began; {
		case w.growth() > maxGrowth:
			w.abandon(complete(memoryFailureReply(), true))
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

// abandon sends a final reply to the node and exits the process while a script is still running.
func (w *worker) abandon(r reply) {
	_ = w.replies.Encode(&r) // an error means that the node is gone, so the reply is not needed
	os.Exit(1)
}

// memoryFailureReply returns the failure reply for a worker process that has grown too large. It reports a stack
// overflow if the Go stack has reached its limit, and otherwise an exceeded memory limit.
func memoryFailureReply() reply {
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	if stats.StackInuse >= maxGoStack {
		return reply{Result: Result{Failure: stackFailure}}
	}
	return reply{Result: Result{Failure: memoryFailure}}
}

// growth returns how many bytes the process's resident memory has grown beyond the baseline. The pages
// of the executable are not counted.
func (w *worker) growth() int {
	var text [128]byte
	var size, resident, shared int
	n, _ := unix.Pread(int(w.statm.Fd()), text[:], 0)
	_, _ = fmt.Sscan(string(text[:max(n, 0)]), &size, &resident, &shared) // if this fails, the engine's own memory limit still applies
	return (resident-shared)*os.Getpagesize() - w.baseline
}
