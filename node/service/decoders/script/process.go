package script

import (
	"cmp"
	"encoding/gob"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"time"
)

// workerName is the entire command line of a worker process. Linux truncates process names to 15 bytes.
const workerName = "dormouse-script"

// init turns the process into a script worker if it was started under workerName, and then never
// returns. This works in any program that links this package, including test binaries.
func init() {
	if len(os.Args) == 1 && os.Args[0] == workerName {
		fmt.Fprintln(os.Stderr, workerName+":", serve())
		os.Exit(1)
	}
}

// These limits let the node kill a worker process as a last resort. Normally the worker enforces the limits
// on a script itself.
const (
	pollPeriod = 100 * time.Millisecond
	// maxStalls is the number of consecutive polls that may find a busy worker using no CPU before the node
	// kills it as hung. Polls are counted instead of seconds, so that a pause of the whole machine counts as
	// only one poll.
	maxStalls   = 30
	killFactor  = 4 // a worker is killed at this multiple of a run's CPU limit
	maxStartCPU = 30 * time.Second
)

var (
	errOverrun = errors.New("the process used too much CPU")
	errStalled = errors.New("the process stopped responding")
)

// A process is the node's handle to one worker process. Only one goroutine may use it at a time.
type process struct {
	command  *exec.Cmd
	requests *gob.Encoder
	replies  *gob.Decoder
	pipe     *os.File  // the read end of the pipe for replies
	output   logBuffer // captures what the Go runtime prints if the worker crashes
	exited   chan struct{}
	expiry   *time.Timer // the pool's timer that stops the worker when it stays idle
}

// startProcess starts a worker process and waits until it is ready for requests. The WaitGroup running counts
// the process until it has exited.
func startProcess(running *sync.WaitGroup, cancelled func() error) (*process, error) {
	w := &process{exited: make(chan struct{})}
	w.command = &exec.Cmd{
		Path: "/proc/self/exe", // always this build, even if an upgrade has replaced the file
		Args: []string{workerName}, Env: []string{}, Dir: "/",
		Stdout: &w.output, Stderr: &w.output,
		// A separate process group keeps terminal signals, such as Ctrl-C, from reaching the worker.
		SysProcAttr: &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL},
	}
	started := make(chan error)
	running.Go(func() { w.startAndWait(started) })
	err := <-started
	if err == nil {
		_, err = w.exchange(nil, maxStartCPU, cancelled)
	}
	if err != nil {
		if line, _, _ := strings.Cut(w.output.String(), "\n"); line != "" {
			err = fmt.Errorf("%w: %s", err, line)
		}
		return nil, fmt.Errorf("cannot start a worker process for scripts: %w", err)
	}
	return w, nil
}

// startAndWait starts the worker process, sends the result to started, and returns when the process has
// exited. It stays locked to its OS thread, because Linux sends Pdeathsig as soon as the thread that
// started the process exits.
func (w *process) startAndWait(started chan<- error) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	defer close(w.exited)
	defer reserveMemory()()
	// Replies use their own pipe, because the init function of any package may write to standard
	// output.
	replies, theirs, err := os.Pipe()
	if err != nil {
		started <- err
		return
	}
	w.pipe = replies // stays open until kill, because the last reply may be read after the process has exited
	w.command.ExtraFiles = []*os.File{theirs}
	requests, err := w.command.StdinPipe()
	if err == nil {
		w.requests, w.replies = gob.NewEncoder(requests), gob.NewDecoder(replies)
		err = w.command.Start()
	}
	theirs.Close()
	started <- err
	if err != nil {
		replies.Close()
		return
	}
	_ = w.command.Wait() // exchange reads the exit status from ProcessState
}

// call runs one request in the worker process, and sends the script's source if the worker has not cached it.
// If the worker dies or is killed, the reply's Failure gives the reason. The only error that call returns is
// one from the callback cancelled.
func (w *process) call(q request, source string, cancelled func() error) (reply, error) {
	r, err := w.exchange(&q, killFactor*q.CPU, cancelled)
	if r.NeedsSource {
		q.HasSource = true
		q.Source = source
		r, err = w.exchange(&q, killFactor*q.CPU, cancelled)
	}
	switch {
	case err == nil:
		return r, nil
	case cancelled() != nil:
		return reply{}, cancelled()
	case strings.Contains(w.output.String(), "goroutine stack exceeds"):
		r.Failure = stackFailure
	case errors.Is(err, errOverrun):
		r = timedOut(q.CPU)
	default:
		r.Failure = fmt.Sprintf("the worker process that ran the script ended unexpectedly (%v)", err)
		r.died = true
	}
	r.Last = true
	return r, nil
}

// exchange sends q to the worker process, unless q is nil, and waits for a reply. It kills the worker if the
// worker's CPU time exceeds limit, if the worker hangs without using CPU, or if the callback cancelled
// returns an error. When exchange returns an error, the worker has exited.
func (w *process) exchange(q *request, limit time.Duration, cancelled func() error) (r reply, err error) {
	clock := processClock(w.command.Process.Pid)
	began := clock.read()
	seen := progress{limit: limit}
	var verdict error
	watch(pollPeriod, func() {
		cancelErr := cancelled()
		cpuErr := seen.checkCPUTime(clock.read() - began)
		verdict = cmp.Or(verdict, cancelErr, cpuErr)
		if verdict != nil {
			w.kill()
		}
	}, func() {
		if q != nil {
			err = w.requests.Encode(q)
		}
		if err == nil {
			err = w.replies.Decode(&r)
		}
	})
	if err == nil && verdict == nil {
		return r, nil
	}
	w.stop()
	return reply{}, cmp.Or(verdict, errors.New(w.command.ProcessState.String()))
}

// kill terminates the worker process and closes its reply pipe. It must be called for every worker,
// even one that has already exited. It may be called repeatedly and from any goroutine.
func (w *process) kill() {
	_ = w.command.Process.Kill() // fails only if the process has already exited
	w.pipe.Close()
}

func (w *process) stop() {
	w.kill()
	<-w.exited
}

// progress tracks the CPU time that a worker spends on one request, to detect a worker that overruns
// its limit or hangs.
type progress struct {
	limit, used time.Duration
	stalls      int
}

// checkCPUTime records the CPU time that the worker has used as of one poll. It returns errOverrun or
// errStalled if the worker must be killed, and nil otherwise.
func (p *progress) checkCPUTime(used time.Duration) error {
	p.stalls++
	if used != p.used {
		p.used = used
		p.stalls = 0
	}
	switch {
	case used > p.limit:
		return errOverrun
	case p.stalls >= maxStalls:
		return errStalled
	}
	return nil
}
