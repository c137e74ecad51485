package app

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"dormouse/node/config"
	"dormouse/node/ops/certs"
)

// reloading is what a node that runs reads anew.
type reloading struct {
	read func() (config.Config, error) // of Options.Settings, or nil

	mu      sync.Mutex // one at a time; guards what follows
	inForce config.Config

	clusterKeys, clusterCAs string // digests of those in force
}

// Reload reads the configuration anew, and what it names: settings that can change
// in a node that runs are in force from then on, as are the contents of the files of
// keys and certificates, whose names stay. The log says what changed, and what differs
// and needs a restart. What cannot be read leaves what was there before; the error
// names it, and is logged here, too.
func (a *App) Reload() error {
	a.again.mu.Lock()
	defer a.again.mu.Unlock()
	err := errors.Join(a.reloadSettings(), a.reloadCertificate(), a.reloadWeb(), a.reloadDownloads(), a.reloadClusterKeys(), a.sealKeys.Reload())
	if err != nil {
		a.logger.Error("some settings, keys or certificates could not be reloaded", "error", err)
		return err
	}
	a.logger.Info("settings, keys and certificates were reloaded")
	return nil
}

// reloadSettings takes over all settings that are live, or none.
func (a *App) reloadSettings() error {
	if a.again.read == nil {
		return nil
	}
	next, err := a.again.read()
	if err == nil {
		err = a.obey(next)
	}
	if err != nil {
		return fmt.Errorf("cannot reload the settings, so the previous settings stay in use: %w", err)
	}
	for _, c := range config.Changes(a.again.inForce, next) {
		if c.Live {
			a.logger.Info("a setting was changed", "setting", c.Name, "from", c.From, "to", c.To)
		} else {
			a.logger.Warn("a changed setting takes effect only after a restart", "setting", c.Name, "in force", c.From, "configured", c.To)
		}
	}
	a.again.inForce = a.again.inForce.TakeLive(next)
	return nil
}

// obey puts the live settings into force. What can fail comes first.
func (a *App) obey(c config.Config) error {
	endpoints, err := obeyed(c)
	if err != nil {
		return err
	}
	if err := a.checkUnknown(c); err != nil {
		return err
	}
	if err := a.store.SetSpace(int64(c.LowSpace), int64(c.FullSpace)); err != nil {
		return err
	}
	a.engine.SetTransferRate(int64(c.TransferRate))
	a.env.Change(endpoints)
	a.shell.SetMaxAwake(c.MaxAwake)
	if a.front != nil {
		a.front.SetMaxHalfOpen(c.MaxHandshakes)
		a.handshakeRate.Fix(c.HandshakeRate)
	}
	if a.peers != nil {
		a.peers.SetRepairAfter(c.RepairAfter)
		a.healing.SetOff(c.RepairAfter == 0)
	}
	if a.level != nil {
		a.level.Set(c.LogLevel)
	}
	return nil
}

func (a *App) reloadCertificate() error {
	if a.identity == nil {
		return nil
	}
	if err := a.identity.Reload(); err != nil {
		return fmt.Errorf("cannot reload the cluster certificate, so the previous one (valid until %s) stays in use: %w", a.identity.Until().Format(time.DateOnly), err)
	}
	a.again.clusterCAs = a.digestClusterCAs()
	return nil
}

func (a *App) reloadClusterKeys() error {
	if a.peers == nil || a.config.ClusterKeyFile == "" {
		return nil
	}
	keys, err := certs.LoadClusterKeys(a.config.ClusterKeyFile)
	if err == nil {
		err = a.peers.SetKeys(keys)
	}
	if err != nil {
		return fmt.Errorf("cannot reload the cluster keys, so the previous keys stay in use: %w", err)
	}
	a.again.clusterKeys = a.digestKeys(keys)
	return nil
}
