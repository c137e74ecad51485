package shell

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/overload"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/suite"
)

const (
	crowdStep = 20 * time.Millisecond
	firstTry  = 2 * time.Second // RFC 7252 ACK_TIMEOUT
	// diskRate messages a second are committed. The inbox holds more than firstTry of them.
	diskRate  = 1500
	crowdTime = 10 * time.Second
	smallRoom = 256 << 10
)

// senders are devices that write at a steady rate and never repeat a datagram.
type senders struct {
	tenants, devices int // the devices are spread over so many tenants
	rate             int // a second, of all together
	by               func(n int) Destination
	busy             bool // an exchange with each is under way

	first                  int // device
	sent, answered, inTime int
}

// crowd plays senders against a shell with one loop and a slow disk.
type crowd struct {
	*rig
	tenantOf map[uint32]string
	batches  chan func() // commit one each, and take its time

	mu    sync.Mutex
	asked []question // by the peer's port
}

type question struct {
	by *senders
	at time.Time
}

func byLocation(n int) Destination { return ToEndpoint(device(n)) }
func bySignpost(n int) Destination { return ToSign(signOf(peer(n))) }
func byToken(n int) Destination    { return ToHandle(tokenOf(n)) }

// asForwarded is a datagram whose signpost another node has followed.
func asForwarded(n int) Destination { return bySignpost(n).Found(device(n), true) }

func tokenOf(n int) (token ids.Token) {
	copy(token[:], device(n).Append(nil))
	return token
}

// playCrowd returns the shell's figures after all is answered.
func playCrowd(t *testing.T, fair bool, room int, groups ...*senders) (stats Stats) {
	synctest.Test(t, func(t *testing.T) {
		c := &crowd{tenantOf: map[uint32]string{}, batches: make(chan func(), 1<<16)}
		o := Options{Loops: 1, Idle: time.Hour, RoomBytes: room}
		if fair {
			o.Tenant = func(handle uint32) string { return c.tenantOf[handle] }
		}
		c.rig = newRig(t, o)
		c.shell.options.Propose, c.shell.options.Send = c.proposeSlowly, c.hear
		c.add(groups)
		go func() {
			for commit := range c.batches {
				commit()
			}
		}()
		c.start()
		c.play(groups)
		stats = c.shell.Stats()
		c.close()
		close(c.batches)
	})
	return stats
}

// add stores the devices with their tokens and signposts. Each group has tenants of its own,
// but busy devices belong to the first tenant of the first group.
func (c *crowd) add(groups []*senders) {
	n := 1
	for i, g := range groups {
		g.first = n
		for ; n < g.first+g.devices; n++ {
			id, sign, token := device(n), signOf(peer(n)), tokenOf(n)
			c.tenantOf[id.Handle()] = fmt.Sprint(i, "/", n%max(g.tenants, 1))
			if g.busy {
				c.tenantOf[id.Handle()] = "0/0"
			}
			var contact, signpost wire.Batch
			contact.Put(wire.ClassContact, wire.EndpointKey(id), append(make([]byte, 8), token[:]...))
			c.desk.Apply(c.shell.shardOf(ToEndpoint(id)), &contact)
			signpost.Put(sign.Class, sign.Key(), id.Append(nil))
			c.desk.Apply(c.shell.shardOf(ToSign(sign)), &signpost)
		}
	}
}

func (c *crowd) proposeSlowly(shard ids.Shard, b *wire.Batch, done func(error)) {
	c.batches <- func() {
		<-time.After(time.Duration(b.Len()) * time.Second / diskRate)
		c.desk.Apply(shard, b)
		done(nil)
	}
}

func (c *crowd) play(groups []*senders) {
	for _, g := range groups {
		for n := 0; g.busy && n < g.devices; n++ {
			c.tell(byLocation(g.first+n), "b")
		}
	}
	for at := crowdStep; at <= crowdTime; at += crowdStep {
		for _, g := range groups { // the loud ones come first, and take whatever room there is
			for ; g.sent < int(time.Duration(g.rate)*at/time.Second); g.sent++ {
				c.write(g)
			}
		}
		pass(crowdStep)
	}
	for c.shell.Backlog() > 0 {
		pass(time.Second)
	}
}

func (c *crowd) write(g *senders) {
	d := c.shell.Take()
	d.Buffer = append(d.Buffer[:0], 'w')
	c.mu.Lock()
	d.Path = wire.ReturnPath{Peer: peer(len(c.asked))}
	c.asked = append(c.asked, question{g, time.Now()})
	c.mu.Unlock()
	c.shell.Deliver(g.by(g.first+g.sent%g.devices), d)
}

func (c *crowd) hear(outs []Out) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, o := range outs {
		if !strings.HasPrefix(string(o.Payload), "wrote") {
			c.t.Errorf("answered %q", o.Payload)
		}
		q := c.asked[o.Path.Peer.Port()]
		if q.by.answered++; time.Since(q.at) < firstTry {
			q.by.inTime++
		}
	}
}

func TestQuietTenantsAreAnsweredAtTheFirstTry(t *testing.T) {
	suite.Integration(t)
	const twice = 2 * diskRate
	for name, c := range map[string]struct{ loud, quiet senders }{
		"by location":           {senders{devices: 1000, rate: twice, by: byLocation}, senders{devices: 50, rate: 100, by: byLocation}},
		"by signpost":           {senders{devices: 1000, rate: twice, by: bySignpost}, senders{devices: 50, rate: 100, by: bySignpost}},
		"notifications":         {senders{devices: 1000, rate: twice, by: byToken}, senders{devices: 50, rate: 100, by: byToken}},
		"forwarded":             {senders{devices: 1000, rate: twice, by: asForwarded}, senders{devices: 50, rate: 100, by: asForwarded}},
		"few loud devices":      {senders{devices: 3, rate: twice, by: byLocation}, senders{devices: 1000, rate: 600, by: byLocation}},
		"many quiet tenants":    {senders{devices: 100, rate: twice, by: byLocation}, senders{tenants: 500, devices: 500, rate: 1000, by: byLocation}},
		"many loud tenants":     {senders{tenants: 50, devices: 1000, rate: twice, by: byLocation}, senders{devices: 10, rate: 20, by: byLocation}},
		"answers of a loud one": {senders{devices: 100, rate: twice, by: bySignpost}, senders{devices: 50, rate: 100, by: bySignpost, busy: true}},
	} {
		t.Run(name, func(t *testing.T) {
			stats := playCrowd(t, true, smallRoom, &c.loud, &c.quiet)
			if c.quiet.inTime != c.quiet.sent {
				t.Errorf("%d of %d quiet messages were answered in time", c.quiet.inTime, c.quiet.sent)
			}
			if lost := uint64(c.loud.sent - c.loud.answered); stats.Shed != lost || stats.Dropped != lost {
				t.Errorf("%d loud messages got no answer: %d were shed, of %d dropped", lost, stats.Shed, stats.Dropped)
			}
		})
	}
}

// Without turns the crowd is too much for the quiet tenant, so the test above cannot pass for lack of load.
func TestQuietTenantSuffersWithoutTurns(t *testing.T) {
	quiet := senders{devices: 50, rate: 100, by: byLocation}
	playCrowd(t, false, smallRoom, &senders{devices: 1000, rate: 2 * diskRate, by: byLocation}, &quiet)
	if quiet.inTime > quiet.sent/2 {
		t.Errorf("%d of %d were answered in time", quiet.inTime, quiet.sent)
	}
}

func TestTenantAloneIsDelayedAndLosesNothing(t *testing.T) {
	suite.Integration(t)
	alone := senders{devices: 30_000, rate: 2 * diskRate, by: bySignpost}
	if stats := playCrowd(t, true, 8<<20, &alone); alone.answered != alone.sent || stats.Dropped != 0 {
		t.Errorf("%d of %d were answered, and %d dropped", alone.answered, alone.sent, stats.Dropped)
	}
}

func TestTenantsAreNotAskedForWithoutOverload(t *testing.T) {
	in(t, Options{Loops: 1, Tenant: func(uint32) string { t.Error("asked"); return "" }}, func(r *rig) {
		for n := range overload.ShareTurns - 1 {
			r.deliver(byLocation(n+1), "w")
		}
	})
}

// Commands do not wait behind datagrams, and each is answered however the shell ends.
func TestCommandsHaveALineOfTheirOwn(t *testing.T) {
	for _, commits := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t, Options{Loops: 1, Tenant: func(uint32) string { return "loud" }})
			r.start()
			release := r.hold()
			for n := range 2 * overload.ShareTurns {
				r.deliver(byLocation(n+2), "w")
			}
			early := r.submit(device(1), "r")
			release()
			early.want(t, nil)

			late := r.submit(device(1), "w") // the window of commits is full
			if commits {
				r.close()
				late.want(t, nil)
				if want := 2*overload.ShareTurns + 2; len(r.sent) != want {
					t.Errorf("%d were answered before the end, want %d", len(r.sent), want)
				}
				return
			}
			r.shell.Stop()
			close(r.desk.end)
			late.want(t, endpoint.ErrClosed)
		})
	}
}

func TestBurstOfALoudTenantLeavesRoomForAQuietOne(t *testing.T) {
	tenant := func(handle uint32) string { return fmt.Sprint(handle == device(1).Handle()) }
	in(t, Options{Loops: 1, Inbox: 1024, Tenant: tenant}, func(r *rig) {
		release := r.hold()
		for n := range 3 * 1024 {
			r.deliver(byLocation(n+2), "r")
		}
		r.deliver(byLocation(1), "r")
		release()
		if len(r.sent) != 3*1024+1 || r.sent[1] != said("read", 0, device(1)) {
			t.Errorf("%d were answered, the first with %q", len(r.sent), r.sent[:2])
		}
	})
}

func TestCommandsInTheirLineAreBoundedByTheInbox(t *testing.T) {
	in(t, Options{Loops: 1, Inbox: 1024, Tenant: func(uint32) string { return "" }}, func(r *rig) {
		release := r.hold()
		for n := range overload.ShareTurns {
			r.deliver(byLocation(n+2), "w")
		}
		release()
		var admitted []*answers
		for range 1024 {
			admitted = append(admitted, r.submit(device(1), "r"))
			synctest.Wait()
		}
		r.submit(device(1), "r").want(t, endpoint.ErrBusy)
		r.automatic()
		for _, a := range admitted {
			a.want(t, nil)
		}
		again := r.submit(device(1), "r")
		synctest.Wait()
		again.want(t, nil)
	})
}
