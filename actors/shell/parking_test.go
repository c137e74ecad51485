package shell

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// coldDesk is a store in which the first read of a device or of a routing entry takes a second.
type coldDesk struct {
	*desk
	isCold atomic.Bool
	cached sync.Map
}

func (d *coldDesk) await(class wire.Class, key []byte) {
	if !d.isCold.Load() || len(key) == 0 || class != wire.ClassContact && class != wire.ClassAddress {
		return
	}
	if class == wire.ClassContact {
		key = key[:4]
	}
	if _, isCached := d.cached.Load(string(key)); !isCached {
		<-time.After(time.Second)
		d.cached.Store(string(key), true)
	}
}

func (d *coldDesk) Get(shard ids.Shard, class wire.Class, key, dst []byte) ([]byte, bool, error) {
	d.await(class, key)
	return d.desk.Get(shard, class, key, dst)
}

func (d *coldDesk) Scan(shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	d.await(class, from)
	return d.desk.Scan(shard, class, from, to, reverse, f)
}

// onColdDisk runs f with a shell that has device 1 in memory.
func onColdDisk(t *testing.T, loops int, f func(r *rig)) {
	synctest.Test(t, func(t *testing.T) {
		var disk coldDesk
		r := newRig(t, Options{Loops: loops, ReadsAreSlow: disk.isCold.Load})
		disk.desk = r.desk
		r.shell.options.Env.State = &disk
		r.start()
		defer r.close()
		r.automatic()
		r.tell(ToEndpoint(device(1)), "w")
		r.wantSent(said("wrote", 1, device(1)))
		disk.isCold.Store(true)
		f(r)
	})
}

func TestColdDeviceHoldsUpOnlyItself(t *testing.T) {
	onColdDisk(t, 1, func(r *rig) {
		warm, cold := device(1), device(1)+1<<32
		r.tell(ToEndpoint(cold), "r")
		command := r.submit(cold, "w")
		r.tell(ToEndpoint(cold), "r")
		r.tell(ToEndpoint(warm), "w")
		r.wantSent(said("wrote", 2, warm))
		pass(time.Second)
		r.wantSent(said("read", 0, cold), said("wrote", 1, cold), said("read", 1, cold))
		command.want(r.t, nil)
	})
}

func TestColdRoutingEntryHoldsUpOnlyItself(t *testing.T) {
	onColdDisk(t, 1, func(r *rig) {
		sign := signOf(peer(7))
		var b wire.Batch
		b.Put(sign.Class, sign.Key(), device(2).Append(nil))
		r.desk.Apply(r.shell.options.Env.SignShard(sign), &b)
		r.tell(ToSign(sign), "r")
		r.tell(ToEndpoint(device(1)), "r")
		r.wantSent(said("read", 1, device(1)))
		pass(time.Second)
		r.tell(ToSign(sign), "w")
		pass(time.Second)
		r.wantSent(said("read", 0, device(2)), said("wrote", 1, device(2)))
	})
}

func TestColdDevicesAreReadInParallel(t *testing.T) {
	onColdDisk(t, 1, func(r *rig) {
		for i := range 2 * maxReaders {
			r.tell(ToEndpoint(device(2+i)), "r")
		}
		for second := 1; second <= 2; second++ {
			if !r.shell.WaitsForDisk() {
				r.t.Error("background work is not told to yield")
			}
			pass(time.Second)
			if served := int(r.shell.Stats().Loaded) - 1; served != second*maxReaders {
				r.t.Errorf("%d devices are served after %d s", served, second)
			}
		}
	})
}

func TestParkedMessagesFollowTheirShard(t *testing.T) {
	onColdDisk(t, 1, func(r *rig) {
		command := r.submit(device(2), "w")
		r.tell(ToEndpoint(device(2)), "w")
		r.shell.Yield(r.shell.options.Env.Shards.Of(device(2)), func() {})
		synctest.Wait()
		command.want(r.t, endpoint.ErrElsewhere)
		pass(time.Second)
		r.wantSent()
		if forwarded := r.shell.Stats().Forwarded; forwarded != 1 || r.shell.Backlog() != 0 {
			r.t.Errorf("%d datagrams were forwarded, and %d messages are left", forwarded, r.shell.Backlog())
		}
	})
}

func TestNoDatagramOvertakesASendFromItsAddress(t *testing.T) {
	for _, loops := range []int{1, 8} {
		onColdDisk(t, loops, func(r *rig) {
			for n := 2; n < 10; n++ {
				sign := signOf(peer(n))
				var b wire.Batch
				b.Put(sign.Class, sign.Key(), device(n).Append(nil))
				r.desk.Apply(r.shell.options.Env.SignShard(sign), &b)
				r.tell(ToSign(sign), "w")
				update := r.shell.Take()
				update.Buffer = []byte("r")
				update.Path = wire.ReturnPath{Peer: peer(n)}
				r.shell.Deliver(ToEndpoint(device(n)), update)
				pass(2 * time.Second)
				r.wantSent(said("wrote", 1, device(n)), said("read", 1, device(n)))
			}
		})
	}
}
