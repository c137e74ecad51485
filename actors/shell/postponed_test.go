package shell

import (
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/overload"
)

func TestPostponedDevicesResumeAsTheLoadAllows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, Options{Loops: 1})
		var backlog, handshakes atomic.Int64
		env := r.shell.options.Env
		env.Backlog = func() int { return int(backlog.Load()) }
		env.WaitingHandshakes = func() int { return int(handshakes.Load()) }
		r.start()
		defer r.close()
		wantResumed := func(n int) {
			t.Helper()
			r.wantEvents(slices.Repeat([]string{"resumed"}, n)...)
		}

		const devices = 500
		backlog.Store(overload.ResumeReads)
		l := r.shell.loops[0]
		l.inbox.post(func() {
			for i := range 2 * devices { // each device is postponed twice
				id := device(i%devices + 1)
				l.shards[env.Shards.Of(id)].Postponed(id)
			}
		})
		pass(time.Second + resumeStep/2)
		wantResumed(0)

		backlog.Store(0)
		handshakes.Store(1)
		pass(3 * resumeStep)
		wantResumed(3)

		handshakes.Store(0)
		pass(resumeStep)
		wantResumed(maxResumed)
		pass(time.Second)
		wantResumed(devices - 3 - maxResumed)
	})
}
