package fota

import (
	"errors"
	"net/url"
	"slices"
	"time"

	"dormouse/codec/coap"
)

const (
	pushPatience = 300 * time.Second // of Anjay, for the next block
	maxHead      = 128
)

// Busy reports a push during which the device does nothing else.
func (o *Object) Busy() bool { return (o.options.Dialect == Anjay || o.lite()) && o.nextBlock > 0 }

// WritePackage takes a whole value of /5/0/0.
func (o *Object) WritePackage(now time.Time, data []byte) coap.Code {
	resets := len(data) == 0 || string(data) == "\x00"
	switch {
	case o.options.NoPush:
		return coap.MethodNotAllowed
	case resets && (!o.zephyr() || o.State >= stateDownloaded):
		return o.reset()
	case o.lite():
		return o.appendBlock(now, coap.Block{}, data)
	case o.State == stateIdle, !o.zephyr() && o.mayRestart():
		o.begin()
	case !o.zephyr() || o.State != stateDownloading:
		return coap.MethodNotAllowed
	}
	return o.take(now, data, true)
}

// mayRestart reports that a new package may take the place of the one that is there.
func (o *Object) mayRestart() bool { return o.options.Dialect == "" && o.State != stateUpdating }

func (o *Object) reset() coap.Code {
	if o.State == stateUpdating {
		return coap.MethodNotAllowed
	}
	if !o.has(IgnoresReset) {
		o.idle(resultNone)
	}
	return coap.Changed
}

// WriteBlock takes a block of /5/0/0. A 2.04 to one that is not the last has no Block1.
func (o *Object) WriteBlock(now time.Time, b coap.Block, data []byte) coap.Code {
	if o.lite() {
		return o.appendBlock(now, b, data)
	}
	if o.options.Dialect == Wakaama {
		return o.collectBlock(now, b, data)
	}
	if code := o.outOfOrder(b.Offset()); code != coap.Empty {
		return code
	}
	if b.More && len(data) != b.Size() {
		return coap.BadRequest
	}
	if b.Num == 0 {
		if o.options.NoPush || o.State >= stateDownloaded && !o.mayRestart() {
			return coap.MethodNotAllowed
		}
		o.begin()
	}
	o.nextBlock = b.Offset() + len(data)
	o.lastBlock = now
	if !b.More {
		o.nextBlock = 0
	}
	if o.Busy() {
		o.State = stateIdle
	}
	return o.take(now, data, !b.More)
}

// outOfOrder is the answer to a block that is not taken, else coap.Empty.
func (o *Object) outOfOrder(offset int) coap.Code {
	switch {
	case offset == o.nextBlock:
		return coap.Empty
	case o.Busy():
		return coap.ServiceUnavailable
	case offset < o.nextBlock && o.options.Dialect == OldZephyr:
		return coap.Changed
	case offset == 0:
		return coap.Empty
	case offset < o.nextBlock:
		return coap.Continue
	case o.nextBlock == 0 && o.zephyr():
		return coap.NotFound
	}
	return coap.RequestEntityIncomplete
}

func (o *Object) begin() {
	o.State = stateDownloading
	o.Result = resultNone
	o.size = 0
	o.head = ""
	o.download = nil
	o.image.Reset()
	o.Transfers++
}

// failsWith drops the package where the options ask for one of the results.
func (o *Object) failsWith(results ...int) bool {
	fails := o.strikesNow(slices.Contains(results, o.options.Fail))
	if fails {
		o.idle(o.options.Fail)
	}
	return fails
}

// take adds bytes to the image. A failure on the way strikes behind the first of them.
func (o *Object) take(now time.Time, data []byte, last bool) coap.Code {
	midway := o.size > 0 || last
	o.image.Write(data)
	o.size += len(data)
	o.head += string(data[:min(len(data), maxHead-len(o.head))])
	switch {
	case midway && o.failsWith(resultNoRoom):
		return coap.RequestEntityTooLarge
	case midway && o.failsWith(resultNoMemory, resultConnectionLost, resultCancelled):
		return coap.InternalServerError
	case !last:
		return coap.Continue
	}
	o.complete(now)
	return coap.Changed
}

func (o *Object) complete(now time.Time) {
	o.State = stateDownloaded
	o.download = nil
	switch {
	case o.failsWith(resultDamaged, resultBadType):
	case o.has(Stalls):
		o.State = stateDownloading
	case o.has(Misfit):
		o.idle(resultInstalled)
	case o.has(InstallsAlone):
		o.Execute(now)
	}
}

// WriteURI is /5/0/1.
func (o *Object) WriteURI(uri string) coap.Code {
	switch {
	case o.zephyr() && (o.State == stateDownloading || uri != "" && o.State != stateIdle):
		return coap.Changed // and nothing happens
	case o.lite() && len(o.options.Pull) == 0:
		return coap.BadRequest
	case uri == "":
		return o.reset()
	case o.State != stateIdle:
		return coap.BadRequest
	}
	o.begin()
	switch u, err := url.Parse(uri); {
	case err != nil || u.Host == "":
		o.idle(resultBadURI)
	case !slices.Contains(o.options.Pull, u.Scheme):
		o.idle(resultBadProtocol)
	case !o.failsWith(resultBadURI, resultBadProtocol) && !o.has(NeverFetches):
		o.download = &Download{u}
	}
	return coap.Changed
}

// Download is a pull that the object wants. Each URI that is written makes another one.
type Download struct{ URL *url.URL }

// Download is the one that whoever drives the device is to carry out, nil for none.
func (o *Object) Download() *Download { return o.download }

// ErrNotFound ends a download whose URI leads to nothing.
var ErrNotFound = errors.New("fota: the package was not found on the server")

// Piece is the next bytes of a download, or its failure.
type Piece struct {
	Of    *Download
	Bytes []byte
	Last  bool
	Err   error
}

// Receive takes a piece, unless its download was given up.
func (o *Object) Receive(now time.Time, p Piece) {
	switch {
	case p.Of != o.download:
	case errors.Is(p.Err, ErrNotFound):
		o.idle(resultBadURI)
	case p.Err != nil:
		o.idle(resultConnectionLost)
	default:
		o.take(now, p.Bytes, p.Last)
	}
}
