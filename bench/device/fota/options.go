// Package fota implements the Firmware Update object (5) of a simulated device, which receives or pulls an image,
// installs it, and can fail as real clients do.
//
// An image is hashed and not kept. One whose first line is "version=2.0" makes the
// device report that version once it is installed.
package fota

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/bench/device/lot"
)

// Options say how the object behaves. The zero value takes a push and installs it.
type Options struct {
	Pull    []string // schemes that it downloads by, of Schemes
	NoPush  bool
	Dialect Dialect

	Fail  int // the result that an update ends with, 2 to 11; 0: none
	Fault Fault
	Times int // that Fail and Fault strike; 0: always

	Share      float64       // of the devices that Fail and Fault strike, drawn by their seeds; 0: all
	Models     []string      // that they strike, by /3/0/1; nil: all
	FaultAfter time.Duration // how long new firmware runs before RollsBack, BootLoop or MuteLater; 0: 20 s
	MuteFor    time.Duration // after which a mute device registers again; 0: never

	ForgetAfter time.Duration // without a block, for AnjayLite; 0: 50 s
	EraseTime   time.Duration // between the empty ACK of the first block and its response
	InstallTime time.Duration // in which the device is silent, beyond a reboot
	Deregister  bool          // before it installs
}

// Schemes are the protocols of /5/0/8, by their number.
var Schemes = []string{"coap", "coaps", "http", "https"}

// Dialect is a real client whose habits the object has; "" follows the specification.
// Only AnjayLite remembers its answers; the others handle a repeated request again.
type Dialect string

// Dialects.
const (
	// Anjay answers 5.03 to all but the next block during a push, and stays in state 0.
	Anjay Dialect = "anjay"
	// AnjayLite does so, too, but appends each block to the bytes that it has until it is reset.
	// After 50 s without a block it forgets the push, and takes any block for a first one.
	AnjayLite Dialect = "anjay-lite"
	// AnjayLiteNoCache is AnjayLite, built without its cache of answers.
	AnjayLiteNoCache Dialect = "anjay-lite-no-cache"
	// Zephyr has state 0 and result 0 after each reboot. In states 0 and 1 it takes a zero byte
	// for the end of an image, and in state 1 it ignores an empty URI.
	Zephyr Dialect = "zephyr"
	// OldZephyr also takes the blocks of a new push for repetitions of one that broke off.
	OldZephyr Dialect = "old-zephyr"
	// Wakaama collects a push in memory and stays in state 0 meanwhile. It acknowledges and drops
	// the blocks behind a gap, and takes what it has for the image when a last block comes.
	// A block above its size gets 4.13.
	Wakaama Dialect = "wakaama"
)

// Dialects are all of them.
var Dialects = []Dialect{Anjay, Zephyr, OldZephyr, AnjayLite, AnjayLiteNoCache, Wakaama}

// Fault is a way to go wrong that has no result code.
type Fault string

// Faults.
const (
	NeverFetches   Fault = "never-fetches"   // state 1 after the URI, and no request
	Stalls         Fault = "stalls"          // stays in state 1 with the whole image
	Misfit         Fault = "misfit"          // result 1 at the end of the download
	IgnoresReset   Fault = "ignores-reset"   // keeps its package, over reboots too
	RefusesExecute Fault = "refuses-execute" // 4.05 in state 2
	IgnoresExecute Fault = "ignores-execute" // 2.04, and stays in state 2
	InstallsAlone  Fault = "installs-alone"  // does not wait for Execute
	Hangs          Fault = "hangs"           // stays in state 3
	KeepsVersion   Fault = "keeps-version"   // result 1 and the old version
	BootsOld       Fault = "boots-old"       // result 0 and the old version
	RollsBack      Fault = "rolls-back"      // success, then a reboot into the old version
	BootLoop       Fault = "boot-loop"       // success, then reboots without end
	Mute           Fault = "mute"            // 2.04 for Execute, and is not heard again
	MuteLater      Fault = "mute-later"      // success, then is not heard again
)

// Faults are all of them.
var Faults = []Fault{
	NeverFetches, Stalls, Misfit, IgnoresReset, RefusesExecute, IgnoresExecute,
	InstallsAlone, Hangs, KeepsVersion, BootsOld, RollsBack, BootLoop, Mute, MuteLater,
}

// Validate answers with a sentence about what cannot be.
func (o *Options) Validate() error {
	switch {
	case slices.ContainsFunc(o.Pull, func(s string) bool { return !slices.Contains(Schemes, s) }):
		return fmt.Errorf("device: the firmware download protocols %v are not valid: each must be one of %v", o.Pull, Schemes)
	case o.NoPush && len(o.Pull) == 0:
		return fmt.Errorf("device: a device that does not support firmware push must support at least one of %v", Schemes)
	case o.Dialect != "" && !slices.Contains(Dialects, o.Dialect):
		return fmt.Errorf("device: cannot imitate the firmware updates of %q: the client must be one of %v", o.Dialect, Dialects)
	case o.Fault != "" && !slices.Contains(Faults, o.Fault):
		return fmt.Errorf("device: unknown firmware fault %q: it must be an Update Result from 2 to 11 or one of %v", o.Fault, Faults)
	case o.Fail != 0 && (o.Fail < resultNoRoom || o.Fail > resultDeferred):
		return fmt.Errorf("device: the firmware Update Result is %d, but must be between 2 and 11", o.Fail)
	case !(o.Share >= 0 && o.Share <= 1):
		return fmt.Errorf("device: the fraction of devices whose firmware update fails is %v, but must be between 0 and 1", o.Share)
	case o.FaultAfter < 0 || o.MuteFor < 0:
		return errors.New("device: the durations of a firmware fault must not be negative")
	}
	return nil
}

// For returns the options of one device. They have no failure if Share or Models spare it.
func (o *Options) For(seed uint64, model string) *Options {
	if lot.Fails.Hits(seed, o.Share) && (len(o.Models) == 0 || slices.Contains(o.Models, model)) {
		return o
	}
	spared := *o
	spared.Fail = 0
	spared.Fault = ""
	return &spared
}

// Method is the value of /5/0/9.
func (o *Options) Method() int64 {
	switch {
	case o.NoPush:
		return 0
	case len(o.Pull) == 0:
		return 1
	}
	return 2
}
