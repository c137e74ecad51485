package coaptcp

import (
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/operations"
	"dormouse/codec/coap"
)

const (
	pending, executing = operations.Pending, operations.Executing
	successful, failed = operations.Successful, operations.Failed
)

// parityScenarios cover availability, queue mode and the order of operations. Each starts with a registered device.
var parityScenarios = []struct {
	name, binding string
	play          func(r *parityRig)
}{
	{"requests do not revive a dead device", "U", func(r *parityRig) {
		r.isDead = true
		r.pass(4 * time.Minute)
		r.submit("read /3/0/9", "execute /3/0/4")
		r.wantSilence(4*time.Minute, true)
		r.pass(50 * time.Minute)
		r.wantSilence(54*time.Minute, true)
		r.wantOperations(pending, pending)
		r.isDead = false
		r.update()
		r.wantRequests("3/0/9", "3/0/4")
		r.wantSilence(0, false)
	}},
	{"pings keep a device available", "U", func(r *parityRig) {
		r.pass(4 * time.Minute)
		for range 5 {
			r.ping()
			r.pass(time.Minute)
			r.wantSilence(time.Minute, false)
		}
	}},
	{"an Update or a ping wakes the queue", "UQ", func(r *parityRig) {
		for _, wake := range []func(){r.update, r.ping} {
			r.pass(2 * time.Minute)
			r.submit("read /3/0/9", "read /3/0/0")
			r.wantRequests()
			wake()
			r.wantRequests("3/0/9", "3/0/0")
		}
	}},
	{"a device that has fallen asleep early keeps the order", "UQ", func(r *parityRig) {
		r.isDead = true
		r.submit("read /3/0/9", "execute /3/0/4")
		r.pass(time.Hour)
		r.isDead = false
		r.update()
		r.wantRequests("3/0/9", "3/0/4")
	}},
	{"a slow response is awaited", "U", func(r *parityRig) {
		r.stallsOn = "3/0/9"
		r.submit("read /3/0/9", "read /3/0/0")
		r.pass(140 * time.Second)
		r.wantOperations(executing, pending)
		r.respond("3/0/9", false)
		r.wantOperations(successful, successful)
		r.wantRequests("3/0/9", "3/0/0")
	}},
	{"a response after the timeout is accepted", "UQ", func(r *parityRig) {
		r.stallsOn = "3/0/9"
		r.submit("read /3/0/9")
		r.pass(time.Hour)
		r.respond("3/0/9", false)
		r.wantOperations(successful)
		r.wantRequests("3/0/9")
	}},
	{"an unanswered request is overtaken and fails", "U", func(r *parityRig) {
		r.stallsOn = "3/0/9"
		r.submit("read /3/0/9", "read /3/0/0")
		r.pass(151 * time.Second)
		r.wantOperations(pending, successful)
		r.pass(time.Hour)
		r.wantOperations(failed, successful)
	}},
	{"an Execute is not repeated after a restart", "U", func(r *parityRig) {
		r.stallsOn = "3/0/4"
		r.submit("execute /3/0/4")
		r.pass(time.Minute)
		r.boot("U")
		r.wantRequests("3/0/4")
		r.wantOperations(failed)
	}},
	{"a command that restarts the device fails", "U", func(r *parityRig) {
		r.stallsOn = "3/0/9"
		r.submit("observe /3/0/9", "read /3/0/0")
		r.restartWhileStalled("U", time.Second, 4)
		r.wantOperations(failed, successful)
	}},
	{"rare interruptions have a higher limit", "UQ", func(r *parityRig) {
		r.stallsOn = "3/0/9"
		r.submit("read /3/0/9", "read /3/0/0")
		r.restartWhileStalled("UQ", time.Hour, 25)
		r.wantOperations(failed, successful)
	}},
	{"the server's own Observe stops restarting the device", "U", func(r *parityRig) {
		r.submit("observe /3/0/9")
		r.wantRequests("3/0/9")
		r.stallsOn = "3/0/9"
		r.boot("U")
		r.submit("read /3/0/0")
		r.restartWhileStalled("U", time.Second, 4)
		r.wantRequests("3/0/0")
		r.stallsOn = ""
		r.pass(time.Hour)
		r.wantRequests("3/0/9")
	}},
	{"Updates succeed on a full disk", "U", func(r *parityRig) {
		r.submit("observe /3/0/9")
		r.isDiskFull = true
		for i := range 20 {
			r.respond("3/0/9", i > 0) // the first one would end the observation
			r.update()
			if !slices.Equal(r.responses, slices.Repeat([]coap.Code{coap.Changed}, i+1)) {
				r.t.Fatalf("%d Updates have the responses %v", i+1, r.responses)
			}
			r.pass(10 * time.Second)
		}
	}},
}

// restartWhileStalled restarts the device whenever it has received the request on which it stalls, and checks how often
// that is. No timer fires during a restart.
func (r *parityRig) restartWhileStalled(binding string, downtime time.Duration, want int) {
	r.t.Helper()
	restarts := 0
	for ; slices.Contains(r.requests, r.stallsOn) && restarts <= want; restarts++ {
		r.now, r.requests = r.now.Add(downtime), nil
		r.boot(binding)
	}
	if restarts != want {
		r.t.Errorf("the device has restarted %d times, want %d", restarts, want)
	}
}

func TestTCPBehavesLikeUDP(t *testing.T) {
	for _, s := range parityScenarios {
		for _, transport := range []string{"UDP", "TCP"} {
			t.Run(s.name+"/"+transport, func(t *testing.T) {
				r := newParityRig(t, transport == "TCP")
				r.boot(s.binding)
				s.play(r)
			})
		}
	}
}

func TestTheRelaysOwnResponseDoesNotReviveADevice(t *testing.T) {
	r := newParityRig(t, true)
	r.boot("U")
	r.relay.deviceMaxFrame, r.isDead = 100, true
	r.pass(4 * time.Minute)
	r.submit("write /3/0/15 " + strings.Repeat("x", 200))
	r.wantOperations(executing)
	r.wantSilence(4*time.Minute, true)
}
