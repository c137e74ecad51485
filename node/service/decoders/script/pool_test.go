package script

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"dormouse/internal/testkit/suite"
	"dormouse/internal/util/timing"
)

// idleWorker runs a script, and returns the worker that gets the next call.
func idleWorker(t testing.TB, p *Pool) *process {
	t.Helper()
	expectJSON(t, p, decoder("return 1"), "1")
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.idle[len(p.idle)-1]
}

func await(t *testing.T, what string, done func() bool) {
	t.Helper()
	for tick, deadline := time.Tick(5*time.Millisecond), time.Now().Add(30*time.Second); !done(); {
		if now := <-tick; now.After(deadline) {
			t.Fatal("waited in vain for " + what)
		}
	}
}

func awaitSpinning(t *testing.T, pid int) {
	t.Helper()
	began := processClock(pid).read()
	await(t, "the script to run", func() bool { return processClock(pid).read() > began+20*time.Millisecond })
}

func readProc(pid int, name string) string {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, name))
	return strings.TrimSpace(string(text))
}

func TestManyCallersGetTheirOwnResults(t *testing.T) {
	suite.Integration(t)
	p := openPool(t, Options{Workers: 3, CPU: time.Minute})
	var callers sync.WaitGroup
	for i := range 300 {
		callers.Go(func() {
			call := newCall(decoder(fmt.Sprintf("return input.fPort + %d", i%7)))
			call.Tenant, call.Decoder, call.FPort = strconv.Itoa(i%5), strconv.Itoa(i%7), i
			if r, err := p.Run(t.Context(), call); err != nil || string(r.JSON) != strconv.Itoa(i+i%7) {
				t.Errorf("call %d: %s %s %v", i, r.JSON, r.Failure, err)
			}
		})
	}
	callers.Wait()
	if len(p.idle) > p.Workers() {
		t.Errorf("%d workers", len(p.idle))
	}
}

func TestSignalsFailNoCall(t *testing.T) {
	for signal, survives := range map[syscall.Signal]bool{
		syscall.SIGTERM: true, syscall.SIGINT: true, syscall.SIGHUP: true, syscall.SIGKILL: false, syscall.SIGSTOP: false,
	} {
		t.Run(signal.String(), func(t *testing.T) {
			t.Parallel()
			p := openPool(t, patient)
			w := idleWorker(t, p)
			if err := w.command.Process.Signal(signal); err != nil {
				t.Fatal(err)
			}
			if same := idleWorker(t, p) == w; same != survives || timing.IsClosed(w.exited) == survives {
				t.Errorf("the same worker: %v; it has exited: %v", same, timing.IsClosed(w.exited))
			}
		})
	}
}

func TestTimeOutRunsAgain(t *testing.T) {
	p := openPool(t, Options{CPU: 100 * time.Millisecond})
	w := idleWorker(t, p)
	clock := processClock(w.command.Process.Pid)
	began := clock.read()
	r := runScript(t, p, decoder("for (;;);"))
	// On a busy machine the guard can be so late that it gives up the worker.
	if used := clock.read() - began; r.Took < p.options.CPU || used < 2*p.options.CPU && !timing.IsClosed(w.exited) {
		t.Errorf("%+v after %v", r, used)
	}
}

func TestEndlessCallsYieldAndCanBeEnded(t *testing.T) {
	for _, want := range []error{context.Canceled, errClosed} {
		p := openPool(t, patient)
		w := idleWorker(t, p)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		errs := make(chan error, 3)
		for range cap(errs) {
			go func() {
				_, err := p.Run(ctx, newCall(decoder(spinInBuiltIn)))
				errs <- err
			}()
		}
		awaitSpinning(t, w.command.Process.Pid)
		if problem, err := p.Check(ctx, "other", NewProgram(decoder(""))); problem != "" || err != nil {
			t.Errorf("another tenant: %s %v", problem, err)
		}
		if want == errClosed {
			p.Close()
		} else {
			cancel()
		}
		for range cap(errs) {
			if err := <-errs; !errors.Is(err, want) {
				t.Errorf("%v, want %v", err, want)
			}
		}
		if !timing.IsClosed(w.exited) {
			t.Error("the worker still runs")
		}
	}
}

func TestWorkerInheritsNothing(t *testing.T) {
	dir := t.TempDir()
	fd, err := syscall.Open(dir, syscall.O_RDONLY, 0) // without O_CLOEXEC
	if err != nil {
		t.Fatal(err)
	}
	defer syscall.Close(fd)
	pid := idleWorker(t, openPool(t, patient)).command.Process.Pid
	if file, _ := os.Readlink(fmt.Sprintf("/proc/%d/fd/%d", pid, fd)); file == dir {
		t.Error("it has our file")
	}
	for name, want := range map[string]string{"environ": "", "oom_score_adj": "1000", "comm": workerName} {
		if got := readProc(pid, name); got != want {
			t.Errorf("%s has %d bytes, want %q", name, len(got), want)
		}
	}
}

// The test starts a copy of itself as the node, which removes its own file before it needs a worker.
func TestWorkerEndsWithItsNode(t *testing.T) {
	if file := os.Getenv("SCRIPT_TEST_NODE"); file != "" {
		if err := os.Remove(file); err != nil {
			t.Fatal(err)
		}
		p := openPool(t, patient)
		fmt.Println(idleWorker(t, p).command.Process.Pid)
		runScript(t, p, decoder(spinInBuiltIn))
		return
	}
	file := t.TempDir() + "/node"
	program, err := os.ReadFile("/proc/self/exe")
	if err := errors.Join(err, os.WriteFile(file, program, 0o700)); err != nil {
		t.Fatal(err)
	}
	node := exec.CommandContext(t.Context(), file, "-test.run=^"+t.Name()+"$")
	node.Env = []string{"SCRIPT_TEST_NODE=" + file}
	output, err := node.StdoutPipe()
	if err := errors.Join(err, node.Start()); errors.Is(err, os.ErrPermission) {
		t.Skip("this machine runs no programs from TMPDIR")
	} else if err != nil {
		t.Fatal(err)
	}
	var pid int
	if _, err := fmt.Fscan(output, &pid); err != nil {
		t.Fatal(err)
	}
	awaitSpinning(t, pid)
	_ = node.Process.Kill()
	_ = node.Wait()
	await(t, "the worker's end", func() bool { return readProc(pid, "cmdline") == "" })
}

func TestMemoryIsReservedWhileAWorkerLives(t *testing.T) {
	const limit = 1 << 30
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(limit))
	p := openPool(t, patient)
	before := debug.SetMemoryLimit(-1)
	w := idleWorker(t, p)
	during := debug.SetMemoryLimit(-1)
	p.options.Idle = time.Millisecond
	expectJSON(t, p, decoder("return 1"), "1")
	await(t, "the idle worker's end", func() bool { return timing.IsClosed(w.exited) })
	if after := debug.SetMemoryLimit(-1); before != limit || during != limit-workerReserve || after != limit {
		t.Errorf("Go's limit is %d, then %d, then %d", before, during, after)
	}
}

func TestDefaultWorkers(t *testing.T) {
	for _, c := range []struct {
		cores   int
		goLimit int64
		want    int
	}{{1, math.MaxInt64, 2}, {10, math.MaxInt64, 5}, {64, math.MaxInt64, 8}, {64, 1 << 30, 4}, {64, 64 << 20, 2}} {
		if got := defaultWorkers(c.cores, c.goLimit); got != c.want {
			t.Errorf("%+v: %d", c, got)
		}
	}
}

func TestSlowWorkerIsJudgedByItsCPU(t *testing.T) {
	seen := progress{limit: time.Second}
	for poll := range 10 * maxStalls {
		if err := seen.checkCPUTime(time.Duration(1 + poll/maxStalls)); err != nil {
			t.Fatalf("poll %d: %v", poll, err)
		}
	}
	if still, beyond := seen.checkCPUTime(seen.used), seen.checkCPUTime(time.Second+1); still != errStalled || beyond != errOverrun {
		t.Errorf("%v, and %v", still, beyond)
	}
}

func TestCacheIsBounded(t *testing.T) {
	for size, want := range map[int]int{1: maxCachedPrograms, maxCachedBytes / 8: 8, maxCachedBytes: 0} {
		var c bytecodeCache
		code := make([]byte, size)
		for i := range 2 * maxCachedPrograms {
			c.add(digest{byte(i), byte(i >> 8)}, code)
		}
		if len(c.programs) != want || c.bytes != want*size {
			t.Errorf("of %d bytes each: %d programs, %d bytes", size, len(c.programs), c.bytes)
		}
	}
}
