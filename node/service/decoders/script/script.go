// Package script runs users' JavaScript payload decoders, with limits on CPU time, memory and stack
// depth.
//
// The JavaScript engine is QuickJS. It runs in workers, which are child processes of the same
// executable; this package's init function takes them over before main runs. Each call starts with a
// fresh JavaScript state and has no access to files or the network. The package does not interpret a
// script's result. docs/decisions/scripts.md explains the design.
package script

import (
	"crypto/sha256"
	"time"
)

// MaxSource is the maximum size of a script's source code, in bytes.
const MaxSource = 256 << 10

// These are the limits for one run of a script.
const (
	defaultCPU = 250 * time.Millisecond
	maxHeap    = 16 << 20 // bytes that QuickJS allocates
	maxFrames  = 1000     // nested calls; a call through a built-in function uses several frames
	maxResult  = 1 << 20  // bytes of JSON
	maxLog     = 4 << 10  // bytes of console output
	maxMessage = 500      // bytes of an exception's text
)

// A Program is an immutable script, together with the hash under which workers cache its bytecode.
type Program struct {
	source string
	hash   digest
}

type digest [sha256.Size]byte

// NewProgram returns the Program for a script's source code. It does not validate the script; use
// [Pool.Check] for that.
func NewProgram(source string) *Program {
	return &Program{source: source, hash: sha256.Sum256([]byte(source))}
}

// A Call is a request to decode one payload with a script. It invokes the script's decodeUplink
// function, or one of the older entry points that call.js adapts.
type Call struct {
	Tenant, Decoder string // the accounts to which the worker's time is charged
	Program         *Program
	Bytes           []byte    // input.bytes
	FPort           int       // input.fPort
	Time            time.Time // input.recvTime, and the initial time of the script's clock
	Path            string    // input.resourcePath
}

// A Result is the outcome of running a script: its output or its failure, and its console log.
type Result struct {
	// JSON is the value that decodeUplink returned, or that its promise resolved to. It has at most 1
	// MiB, and is nil after a failure. A BigInt is encoded as a number with all its digits, and a Date
	// as an ISO 8601 string. NaN and a missing result are encoded as null.
	JSON []byte
	// Log holds the first 4 KiB of the script's console output. It is also set after a failure.
	Log string
	// Failure is a message for users, or "" on success. If a limit was exceeded, it contains one of the
	// words "time", "memory" and "stack". If the script threw an Error, it begins with "line N".
	Failure string
	// Took is the CPU time that the last run used in the worker.
	Took time.Duration
}

// A request is the message with which the node asks a worker process to run a script. Both processes
// are the same build, so the format needs no version.
type request struct {
	Hash      digest
	HasSource bool
	Source    string
	CPU       time.Duration // the CPU time limit
	LoadOnly  bool          // find decodeUplink, but do not call it
	Bytes     []byte
	FPort     int
	UnixMilli int64
	Path      string
}

// A reply is a worker process's response to one request. A new worker sends an empty reply to signal
// that it is ready.
type reply struct {
	Result
	NeedsSource bool // nothing ran, because the script is not in the cache
	TimedOut    bool
	Last        bool // the worker must not be used again
	died        bool // the worker died for an unknown reason, and the node created this reply
}
