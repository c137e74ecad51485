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

// workerName is the whole command line of a worker. Linux keeps 15 bytes of a name.
const workerName = "dormouse-script"

// init makes a worker of any program that links this package, test binaries included.
func init() {
	if len(os.Args) == 1 && os.Args[0] == workerName {
		fmt.Fprintln(os.Stderr, workerName+":", serve())
		os.Exit(1)
	}
}

// A worker enforces the limits itself. These bounds are for one that fails to.
const (
	pollPeriod = 100 * time.Millisecond
	// maxStalls is for how many polls in a row a worker may use no CPU. Polls are counted, not
	// seconds, because a pause of the whole machine is one long poll.
	maxStalls   = 30
	killFactor  = 4 // of a run's CPU limit
	maxStartCPU = 30 * time.Second
)

var (
	errOverrun = errors.New("it used too much CPU")
	errStalled = errors.New("it stood still")
)

// A process is the node's end of a worker. One goroutine uses it at a time.
type process struct {
	command  *exec.Cmd
	requests *gob.Encoder
	replies  *gob.Decoder
	pipe     *os.File  // of replies
	output   logBuffer // what Go prints when the worker crashes
	exited   chan struct{}
	expiry   *time.Timer // for the pool, while the worker is idle
}

// startProcess returns a worker that is ready. It counts in running until it has exited.
func startProcess(running *sync.WaitGroup, cancelled func() error) (*process, error) {
	w := &process{exited: make(chan struct{})}
	w.command = &exec.Cmd{
		Path: "/proc/self/exe", // this build, even if an upgrade has replaced its file
		Args: []string{workerName}, Env: []string{}, Dir: "/",
		Stdout: &w.output, Stderr: &w.output,
		// A group of its own keeps the signals of a terminal away.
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
		return nil, fmt.Errorf("starting a worker for scripts: %w", err)
	}
	return w, nil
}

// startAndWait lasts as long as the process. It keeps its thread, because Linux sends Pdeathsig
// when the thread ends that has started the process.
func (w *process) startAndWait(started chan<- error) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	defer close(w.exited)
	defer reserveMemory()()
	// Replies avoid the standard output, to which the init of any package may print.
	replies, theirs, err := os.Pipe()
	if err != nil {
		started <- err
		return
	}
	w.pipe = replies // stays open until kill, because a last reply may outlast the process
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
	_ = w.command.Wait() // exchange reads how it has ended
}

// call runs one request. If the worker ends over it, the reply says why. The only errors are those of cancelled.
func (w *process) call(q request, source string, cancelled func() error) (reply, error) {
	r, err := w.exchange(&q, killFactor*q.CPU, cancelled)
	if r.NeedsSource {
		q.HasSource, q.Source = true, source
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
		r.Failure, r.died = fmt.Sprintf("the worker that ran the script has ended (%v)", err), true
	}
	r.Last = true
	return r, nil
}

// exchange sends q unless it is nil, and waits for a reply. It kills a worker that uses more CPU than
// limit, or none, or whose caller has given up. After an error the worker has exited.
func (w *process) exchange(q *request, limit time.Duration, cancelled func() error) (r reply, err error) {
	clock := processClock(w.command.Process.Pid)
	began := clock.read()
	seen := progress{limit: limit}
	var verdict error
	watch(pollPeriod, func() {
		if verdict = cmp.Or(verdict, cancelled(), seen.judge(clock.read()-began)); verdict != nil {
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

// kill must be called for each worker, also one that has exited. It may be called again, by any goroutine.
func (w *process) kill() {
	_ = w.command.Process.Kill() // fails only if it has exited
	w.pipe.Close()
}

func (w *process) stop() {
	w.kill()
	<-w.exited
}

// progress follows the CPU time that a worker spends on one request.
type progress struct {
	limit, used time.Duration
	stalls      int
}

// judge takes the reading of one poll, and returns why the worker must end, or nil.
func (p *progress) judge(used time.Duration) error {
	if p.stalls++; used != p.used {
		p.used, p.stalls = used, 0
	}
	switch {
	case used > p.limit:
		return errOverrun
	case p.stalls >= maxStalls:
		return errStalled
	}
	return nil
}
