package datamodel

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/config"
	"dormouse/persistence/store"
)

// node is the product under test. It keeps its data and its address from one start to the next.
type node interface {
	start() error
	stop() error
	// crash runs call, and ends the node without warning at some moment of it. answered is
	// true if call had succeeded by then.
	crash(r *rand.Rand, call func() bool) (answered bool, err error)
	// pack does the hourly packing and deletion of old data now, if the node can be told to.
	pack() error
}

// shards is small, so that devices share a shard and lists still merge several.
const shards = 2

// newNode returns a node of a program, or one in this process if program is "". It serves
// HTTP and CoAP at the same port.
func newNode(program, dir, address string) node {
	if program != "" {
		return &process{program: program, dir: dir, address: address}
	}
	return &embedded{dir: dir, address: address, disk: vfs.NewCrashableMem()}
}

// embedded is a node in this process, on a disk that forgets what was not synced.
type embedded struct {
	dir, address string
	disk         *vfs.MemFS
	app          *app.App
	beforeSync   atomic.Pointer[func()]
}

func (e *embedded) start() (err error) {
	c := config.Default()
	c.Data, c.HTTP, c.CoAP, c.Shards = e.dir, e.address, []string{e.address}, shards
	c.CoAPS, c.BootstrapCoAP, c.BootstrapCoAPS = nil, nil, nil
	c.Downloads.HTTP, c.Downloads.HTTPS = "127.0.0.1:0", "127.0.0.1:0"
	c.AdminPassword, c.ReadAfterRegister = apptest.AdminPassword, false
	c.Cache, c.LowSpace, c.FullSpace = 8<<20, 2, 1
	disk := errorfs.Wrap(e.disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if f := e.beforeSync.Load(); f != nil && (op.Kind == errorfs.OpFileSync || op.Kind == errorfs.OpFileSyncData) {
			(*f)()
		}
		return nil
	}))
	e.app, err = app.New(c, app.Options{Store: func(o *store.Options) { o.FS, o.MemTableBytes, o.BallastBytes = disk, 1<<20, -1 }})
	if err != nil {
		return err
	}
	return e.app.Start()
}

func (e *embedded) stop() error {
	if e.app == nil {
		return nil
	}
	return e.app.Stop()
}

// crash copies the disk just before one of the first syncs, or after the call if that needs
// fewer. The next start opens the copy.
func (e *embedded) crash(r *rand.Rand, call func() bool) (answered bool, err error) {
	var syncs atomic.Int64
	var once sync.Once
	var left *vfs.MemFS
	last, unsynced := 1+r.Int64N(3), vfs.CrashCloneCfg{UnsyncedDataPercent: 50 * r.IntN(3), RNG: rand.New(rand.NewPCG(r.Uint64(), 0))}
	count := func() {
		if syncs.Add(1) >= last {
			once.Do(func() { left = e.disk.CrashClone(unsynced) })
		}
	}
	e.beforeSync.Store(&count)
	succeeded := call()
	once.Do(func() { left, answered = e.disk.CrashClone(unsynced), succeeded })
	e.beforeSync.Store(nil)
	e.disk = left
	return answered, e.stop()
}

func (e *embedded) pack() error { return e.app.PackData(context.Background()) }

// process is a node that runs as a program of its own.
type process struct {
	program, dir, address string

	command *exec.Cmd // nil while it does not run
	log     bytes.Buffer
}

func (p *process) start() error {
	c := exec.Command(p.program, "--data", p.dir, "--http", p.address, "--coap", p.address, "--shards", fmt.Sprint(shards),
		"--coaps", "off", "--bootstrap-coap", "off", "--bootstrap-coaps", "off", "--firmware-http", "off", "--firmware-https", "off",
		"--read-after-register", "off", "--cache", "8MiB", "--low-space", "2MiB", "--full-space", "1MiB")
	c.Env, c.Stderr = append(os.Environ(), "DORMOUSE_ADMIN_PASSWORD="+apptest.AdminPassword), &p.log
	if err := c.Start(); err != nil {
		return err
	}
	p.command = c
	api := apptest.NewAPI(p.address)
	defer api.Close()
	err := apptest.Eventually(func() error {
		_, err := api.Expect(http.StatusOK, http.MethodGet, "/readyz", "")
		return err
	})
	if err != nil {
		_ = p.end(syscall.SIGKILL) // the log tells more than the exit status
		return fmt.Errorf("%w\n%s", err, &p.log)
	}
	return nil
}

func (p *process) stop() error { return p.end(syscall.SIGTERM) }

func (p *process) end(signal syscall.Signal) error {
	c := p.command
	if c == nil {
		return nil
	}
	p.command = nil
	return errors.Join(c.Process.Signal(signal), c.Wait())
}

// crash kills the process within the few milliseconds that a call takes.
func (p *process) crash(r *rand.Rand, call func() bool) (answered bool, err error) {
	done := make(chan bool)
	go func() { done <- call() }()
	<-time.After(time.Duration(r.Int64N(int64(4 * time.Millisecond))))
	if err = p.end(syscall.SIGKILL); errors.As(err, new(*exec.ExitError)) {
		err = nil
	}
	return <-done, err
}

// pack does nothing: a program packs only by its own clock.
func (p *process) pack() error { return nil }
