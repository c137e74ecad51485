package firmwarework

import (
	"bytes"
	"cmp"
	"fmt"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/firmware"
	"dormouse/codec/wire"
)

// State is what the work keeps while the endpoint is in memory. The zero value means that there is no job, or that the
// job has not been read yet.
type State struct{ run *run }

// run is a job in memory.
type run struct {
	job    *firmware.Job
	stored []byte // the encoding that was last read or written

	device   firmware.Device
	settings SettingsKey // identifies the source of device.Settings

	chunk       *Chunk    // the part of the image that is being pushed
	askedImages time.Time // when the node was asked for something that has not arrived yet; otherwise zero
}

// Work is the firmware job of one device. It is a small value that the endpoint makes for each use.
type Work struct {
	host  Host
	state *State
}

// New binds the work to an endpoint and to that endpoint's state.
func New(host Host, state *State) Work { return Work{host: host, state: state} }

// Job returns the device's job, or nil if it has none. It aborts the event if the record cannot be read. Callers outside
// this package must change the job only through Tell.
func (w Work) Job() *firmware.Job {
	if !w.host.HasJob() {
		return nil
	}
	if w.state.run == nil {
		j, err := w.host.LoadJob()
		if err != nil || j == nil {
			agenda.Abort(fmt.Errorf("endpoint %016x: cannot read the stored firmware update: %w",
				uint64(w.host.ID()), cmp.Or(err, agenda.ErrRecord)))
		}
		w.state.run = &run{job: j, stored: j.Append(nil)}
	}
	return w.state.run.job
}

// runningJob returns the job, or nil if there is none or it has ended.
func (w Work) runningJob() *firmware.Job {
	if j := w.Job(); j != nil && !j.Ended() {
		return j
	}
	return nil
}

// setJob gives the device a new job, which replaces any other. Commit stores it.
func (w Work) setJob(j *firmware.Job) {
	w.state.run = &run{job: j}
	w.host.SetHasJob(true)
}

func (w Work) deleteJob(fx *agenda.Effects) {
	w.state.run = nil
	w.host.SetHasJob(false)
	fx.Batch.Delete(wire.ClassFirmware, wire.EndpointKey(w.host.ID()))
}

// Due implements agenda.Work.
func (w Work) Due(time.Time) agenda.Due {
	return agenda.Awaited.If(w.host.HasJob() && !w.Job().Dormant())
}

// Registered implements agenda.Work.
func (w Work) Registered(now time.Time, ev firmware.Registered, fx *agenda.Effects) {
	w.Tell(now, ev, fx)
}

// Updated implements agenda.Work.
func (w Work) Updated(now time.Time, fx *agenda.Effects) { w.Tell(now, firmware.Updated{}, fx) }

// TimerFired implements agenda.Work.
func (w Work) TimerFired(now time.Time, fx *agenda.Effects) { w.Tell(now, firmware.Tick{}, fx) }

// watchdog is how soon the timer fires while a job waits for the device or for the node. The job then continues even if
// the endpoint's memory has been lost and the device sends nothing.
const watchdog = 15 * time.Second

// Commit implements agenda.Work. It asks the node for the image, sets the timer and writes the job if it has changed.
func (w Work) Commit(now time.Time, fx *agenda.Effects) {
	j := w.Job()
	if j == nil {
		return
	}
	run := w.state.run
	request, isWanted := j.WantsImage(now)
	if isWanted {
		w.askImages(now, fx, func(images Images) { images.Resolve(request) })
	}
	if isAsking, _ := w.host.InProgress(); isAsking || now.Sub(run.askedImages) < watchdog {
		w.host.SetTimer(now, now.Add(watchdog), fx)
	}
	if at := j.Wake(now); !at.IsZero() {
		w.host.SetTimer(now, at.Add(time.Millisecond), fx) // timers round down
	}
	if w.host.Operations().Len() > 1 && w.AwaitsRestart(now) { // one operation is the job's own
		w.host.SetTimer(now, j.RestartsUntil().Add(time.Millisecond), fx)
	}
	scratch := w.host.Scratch()
	record := j.Append((*scratch)[:0])
	*scratch = record[:0]
	if !bytes.Equal(record, run.stored) {
		run.stored = append(run.stored[:0], record...)
		w.Save(fx)
	}
}

// Save writes the job even if it has not changed, which encrypts its URLs with the current seal key.
func (w Work) Save(fx *agenda.Effects) {
	j := w.Job()
	if j == nil {
		return
	}
	record := w.host.SealJob(j)
	if record == nil {
		record = w.state.run.stored
	}
	if record != nil { // otherwise the job is new, and Commit writes it
		fx.Batch.Put(wire.ClassFirmware, wire.EndpointKey(w.host.ID()), record)
	}
}
