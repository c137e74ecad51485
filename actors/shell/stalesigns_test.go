package shell

import (
	"errors"
	"testing"
	"testing/synctest"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

func TestOnlyAnUntouchedWatchedSignpostIsCleared(t *testing.T) {
	a, port := device(1), 9
	for name, meanwhile := range map[string]func(*rig){
		"nothing":              func(*rig) {},
		"the same claim again": func(r *rig) { r.sign(port, a) },
		"another claim":        func(r *rig) { r.sign(port, device(2)) },
		"a new leadership":     func(r *rig) { r.yield(r.signShard(port)); r.lead(r.signShard(port)) },
	} {
		in(t, Options{}, func(r *rig) {
			sign, shard := signOf(peer(port)), r.signShard(port)
			r.automatic()
			r.sign(port, a)
			synctest.Wait()
			err := r.shell.WatchSigns(shard, map[wire.Sign]ids.Endpoint{sign: a}, func(error) {})
			synctest.Wait()
			meanwhile(r)
			synctest.Wait()
			err = errors.Join(err, r.shell.ClearWatchedSigns(shard, []wire.Sign{sign}))
			synctest.Wait()
			if stays := r.leads(port); err != nil || stays == (name == "nothing") {
				t.Errorf("after %s, the signpost stays: %v, %v", name, stays, err)
			}
		})
	}
}
