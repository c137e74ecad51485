package app

import (
	"cmp"
	"fmt"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/wire"
	"dormouse/node/ops/peers"
	"dormouse/node/ops/sealkeys"
	"dormouse/node/service/retention"
)

// openFormats refuses data that this program does not read, before anything is
// written. New data of a node that founds a cluster begin at the newest level.
func (a *App) openFormats(o Options) (err error) {
	var told format.Level
	if a.welcome != nil {
		told = a.welcome.Level
	} else if err := a.foundFormat(cmp.Or(o.foundingLevel, format.Program().Newest)); err != nil {
		return err
	}
	if a.formats, err = peers.OpenFormats(format.Program(), a.store, told); err != nil {
		return fmt.Errorf("cannot open %s: %w", a.config.Data, err)
	}
	a.logger.Info("this release supports the format level of the stored data", "format_level", int(a.formats.Level()), "supported", a.formats.Program().String())
	return a.storeFloor()
}

func (a *App) foundFormat(level format.Level) error {
	self, _, err := peers.ReadSelf(a.store)
	if err != nil || self.ID != 0 {
		return err
	}
	checks, err := sealkeys.ReadChecks(a.store) // of data from before nodes had names
	if err != nil || len(checks) > 0 {
		return err
	}
	b := new(wire.Batch)
	peers.FoundLevel(b, level)
	retention.Found(b)
	return a.writeNode(b)
}

func (a *App) upgrader() peers.Upgrader {
	return peers.Upgrader{Formats: a.formats, Engine: a.engine, Peers: a.peers, Clock: a.clock, FinalizeAfter: a.finalizeAfter, Log: a.logger}
}

func (a *App) finalizeAfter() time.Duration {
	a.again.mu.Lock()
	defer a.again.mu.Unlock()
	return a.again.inForce.FinalizeAfter
}
