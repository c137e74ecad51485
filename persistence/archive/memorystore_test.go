package archive

import (
	"bytes"
	"context"
	"crypto/md5"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
)

// bucket holds objects in memory.
type bucket struct {
	mu         sync.Mutex
	objects    map[string]storedObject
	now        time.Time
	reads      int // of packs
	downloaded int
}

type storedObject struct {
	Object
	data []byte // nil if the server has lost the content
}

func newBucket() *bucket { return &bucket{objects: map[string]storedObject{}} }

func (b *bucket) clone() *bucket { return &bucket{objects: maps.Clone(b.objects), now: b.now} }

func (b *bucket) set(name string, data []byte) {
	b.objects[name] = storedObject{Object{name, int64(len(data)), b.now, fmt.Sprintf("%x", md5.Sum(data)), false}, data}
}

// rot changes one byte of an object, but not its ETag.
func (b *bucket) rot(name string, at int) {
	o := b.objects[name]
	o.data = slices.Clone(o.data)
	o.data[(at+len(o.data))%len(o.data)] ^= 1
	b.objects[name] = o
}

// names returns the names that contain a text.
func (b *bucket) names(part string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(b.objects)), func(name string) bool { return !strings.Contains(name, part) })
}

// client is one command's access to a bucket.
type client struct {
	*bucket
	denied string               // the operations that the credentials do not allow
	gate   func(func(cut bool)) // decides when an operation happens, and whether the server dies during it
}

var errKilled = errors.New("killed")

func (c client) do(operation string, f func(cut bool)) error {
	if strings.Contains(c.denied, operation) {
		return fs.ErrPermission
	}
	err := errKilled
	perform := func(cut bool) {
		c.mu.Lock()
		defer c.mu.Unlock()
		if f(cut); !cut {
			err = nil
		}
	}
	if c.gate == nil {
		perform(false)
	} else {
		c.gate(perform)
	}
	return err
}

func (c client) Locate(name string) string { return name }

func (c client) List(_ context.Context, folder string) (list []Object, err error) {
	err = c.do("list", func(bool) {
		for name, o := range c.objects {
			if strings.HasPrefix(name, folder+"/") || folder == "" && !strings.Contains(name, "/") {
				list = append(list, o.Object)
			}
		}
	})
	return list, err
}

func (c client) Get(_ context.Context, name string, offset, length int64) (data []byte, err error) {
	var o storedObject
	err = c.do("get", func(bool) {
		o = c.objects[name]
		if data = o.data; length > 0 && data != nil {
			data = data[min(offset, o.Size):min(offset+length, o.Size)]
		}
		if strings.HasPrefix(name, packsName) {
			c.reads, c.downloaded = c.reads+1, c.downloaded+len(data)
		}
	})
	if err == nil && o.Name == "" {
		err = fs.ErrNotExist
	} else if o.Archived {
		return nil, ErrArchived
	} else if o.Size > 0 && o.data == nil {
		err = errors.New("internal error")
	}
	return data, err
}

func (c client) Put(_ context.Context, name string, write func(io.Writer) error) error {
	var content bytes.Buffer
	check(write(&content))
	return c.do("put", func(cut bool) {
		if cut {
			content.Truncate(content.Len() / 2)
		}
		c.set(name, content.Bytes())
	})
}

func (c client) Delete(_ context.Context, name string) error {
	return c.do("delete", func(bool) { delete(c.objects, name) })
}

// process is a command that makes requests only when the test lets it.
type process struct {
	requests chan func(cut, dead bool)
	ended    chan struct{}
	err      error
}

func (b *bucket) start(command func(client) error) *process {
	p := &process{requests: make(chan func(cut, dead bool)), ended: make(chan struct{})}
	go func() {
		defer close(p.ended)
		p.err = command(client{bucket: b, gate: func(perform func(bool)) {
			done := make(chan struct{})
			p.requests <- func(cut, dead bool) {
				if !dead {
					perform(cut)
				}
				close(done)
			}
			<-done
		}})
	}()
	return p
}

func (p *process) step(cut, dead bool) (running bool) {
	select {
	case request := <-p.requests:
		request(cut, dead)
		return true
	case <-p.ended:
		return false
	}
}

// run lets the process make n requests, and reports whether it has made that many.
func (p *process) run(n int) bool {
	for ; n > 0 && p.step(false, false); n-- {
	}
	return n == 0
}

func (p *process) finish() error {
	p.run(1 << 30)
	return p.err
}

// kill ends the process. If cut is true, its next request has a partial effect.
func (p *process) kill(cut bool) {
	for running := p.step(cut, !cut); running; {
		running = p.step(false, true)
	}
}
