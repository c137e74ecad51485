//go:build !(mips || mipsle || mips64 || mips64le || ppc64)

package script

import (
	_ "embed"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync/atomic"

	"modernc.org/quickjs"

	"dormouse/codec/textfile"
)

const (
	// maxLines is the highest line number that a user's script can have. The built-in scripts are padded to
	// start after this line, so that a stack frame's line number shows which script it belongs to. The file
	// name cannot show that, because QuickJS gives all sources the same name.
	maxLines = MaxSource + 1
	// These are the limits of a worker's bytecode cache.
	maxCachedBytes, maxCachedPrograms = 8 << 20, 1024
)

var (
	//go:embed call.js
	callSource string
	//go:embed buffer.js
	bufferSource string

	// lineEnds converts CRLF and CR to LF. JavaScript accepts all three line endings, but QuickJS
	// counts only LF in line numbers.
	lineEnds = strings.NewReplacer("\r\n", "\n", "\r", "\n")
)

// An engine runs scripts in the current process, each in a new QuickJS runtime. It installs neither a
// module loader nor QuickJS's functions for files and processes.
type engine struct {
	call, buffer []byte // the bytecode of call.js and buffer.js
	cache        bytecodeCache
	current      atomic.Pointer[quickjs.VM]
}

func newEngine() (*engine, error) {
	padding := strings.Repeat("\n", maxLines)
	call, callErr := compile(padding + callSource)
	buffer, bufferErr := compile(padding + bufferSource)
	return &engine{call: call, buffer: buffer}, errors.Join(callErr, bufferErr)
}

func newVM() (*quickjs.VM, error) {
	vm, err := quickjs.NewVM()
	if err != nil {
		return nil, err
	}
	vm.SetMemoryLimit(maxHeap)
	vm.SetMaxStackSize(maxFrames)
	vm.SetGCThreshold(maxHeap / 8) // most calls finish before their first garbage collection
	return vm, nil
}

// compile compiles a script to QuickJS bytecode. It uses a separate runtime, so that a script's first
// run behaves exactly like its later runs.
func compile(source string) ([]byte, error) {
	vm, err := newVM()
	if err != nil {
		return nil, err
	}
	defer vm.Close()
	source = lineEnds.Replace(textfile.TrimMark(source))
	code, err := vm.Compile(source, quickjs.EvalGlobal)
	return code, explainSyntaxError(err, source)
}

// interrupt asks the running script to stop. It may be called from any goroutine. A run consists of several
// calls into JavaScript, and an interrupt that arrives between two of them has no effect.
func (e *engine) interrupt() {
	if vm := e.current.Load(); vm != nil {
		vm.Interrupt()
	}
}

// run executes the requested script in a new runtime and returns its result as JSON. The script's
// bytecode must be in the cache, or its source must be in the request. Console output is written to
// log.
func (e *engine) run(q *request, log io.Writer) (json []byte, err error) {
	code := e.cache.programs[q.Hash]
	if code == nil {
		if code, err = compile(q.Source); err != nil {
			return nil, err
		}
		e.cache.add(q.Hash, code)
	}
	vm, err := newVM()
	if err != nil {
		return nil, err
	}
	defer vm.Close()
	e.current.Store(vm)
	if err := e.registerHost(vm, log); err != nil {
		return nil, err
	}
	text, err := e.evaluate(vm, code, q)
	if err != nil {
		return nil, err
	}
	if len(text) > maxResult {
		return nil, errors.New(resultFailure)
	}
	return []byte(text), nil
}

// registerHost registers the only two Go functions that JavaScript code can call: one for logging and
// one that loads buffer.js. call.js hides both from the user's script.
func (e *engine) registerHost(vm *quickjs.VM, log io.Writer) error {
	return errors.Join(
		vm.RegisterHostFunc("hostLog", func(line []any) (any, error) { return fmt.Fprintln(log, line...) }),
		vm.RegisterHostFunc("hostLoadBuffer", func([]any) (any, error) {
			load, err := vm.EvalBytecodeValue(e.buffer)
			return []quickjs.Value{load}, err // a Value that is not in a slice would be converted to JSON
		}),
	)
}

// evaluate runs a compiled decoder script and returns its result as JSON. It calls the three steps of the
// built-in wrapper call.js: prepare, decode and finish. It loads the user's script after prepare, and settles
// pending promises after decode.
func (e *engine) evaluate(vm *quickjs.VM, code []byte, q *request) (json string, err error) {
	prepare, err := vm.EvalBytecodeValue(e.call)
	if err != nil {
		return "", err
	}
	defer prepare.Free()
	decode, err := prepare.CallValue(quickjs.UndefinedValue, q.UnixMilli, maxLog, maxResult)
	if err != nil {
		return "", err
	}
	defer decode.Free()
	loaded, err := vm.EvalBytecodeValue(code)
	if err != nil {
		return "", err
	}
	loaded.Free()
	finish, err := decode.CallValue(quickjs.UndefinedValue, q.LoadOnly, jsonArray(q.Bytes), q.FPort, q.Path)
	if err != nil {
		return "", err
	}
	defer finish.Free()
	if _, err := vm.ExecutePendingJobs(); err != nil {
		return "", err
	}
	result, err := finish.Call(quickjs.UndefinedValue)
	json, _ = result.(string)
	return json, err
}

func jsonArray(bytes []byte) string {
	text := append(make([]byte, 0, 4*len(bytes)+2), '[')
	for i, b := range bytes {
		if i > 0 {
			text = append(text, ',')
		}
		text = strconv.AppendUint(text, uint64(b), 10)
	}
	return string(append(text, ']'))
}

// A bytecodeCache holds the scripts that this process has compiled. It evicts entries at random. Unlike
// evicting the least recently used entry, this still yields hits when the scripts are used in rotation and do
// not all fit.
type bytecodeCache struct {
	programs map[digest][]byte
	bytes    int
}

// add inserts a compiled script that is not in the cache yet, and evicts other scripts if necessary. A
// script that is larger than half of the cache is not inserted.
func (c *bytecodeCache) add(hash digest, code []byte) {
	if len(code) > maxCachedBytes/2 {
		return
	}
	if c.programs == nil {
		c.programs = map[digest][]byte{}
	}
	c.bytes += len(code)
	for old, oldCode := range c.programs {
		if c.bytes <= maxCachedBytes && len(c.programs) < maxCachedPrograms {
			break
		}
		c.bytes -= len(oldCode)
		delete(c.programs, old)
	}
	c.programs[hash] = code
}
