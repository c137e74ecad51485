package app

import (
	"context"
	"errors"
	"time"
)

// stopTimeout is the maximum time that Stop waits for running HTTP requests.
const stopTimeout = 10 * time.Second

// Stop shuts the node down. It stops accepting work, commits the work that was already accepted, and
// closes the store. Further calls return the result of the first call.
func (a *App) Stop() error {
	a.stopping.Do(func() {
		a.starting.Do(func() { a.started = ErrStopped })
		a.stopped = a.close()
	})
	return a.stopped
}

// close shuts down all components that have been opened, and returns their joined errors.
func (a *App) close() error {
	var faults []error
	if a.admin != nil {
		a.admin.Drain()
	}
	a.closeTCP()
	a.handOver()
	a.sealKeys.MendFile() // the keys in memory may be the last copy
	if a.backups != nil {
		a.backups.Close()
	}
	if a.sockets != nil {
		faults = append(faults, a.sockets.StopReading())
	}
	if a.front != nil {
		a.front.Close()
	}
	if a.downloads.Server != nil {
		a.downloads.Close()
	}
	a.cancel()
	a.sweeping.Wait()
	a.refused.Close()
	if a.admin != nil {
		ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
		faults = append(faults, a.admin.Shutdown(ctx))
		cancel()
	}
	if a.shell != nil {
		a.shell.Stop()
	}
	if a.router != nil {
		a.room.Close()
		a.router.Close()
	}
	a.addressGuard.Close()
	if a.engine != nil {
		a.engine.Close()
	}
	if a.scrub != nil {
		a.scrub.Close()
	}
	if a.peers != nil {
		faults = append(faults, a.peers.Close())
	}
	if a.sockets != nil {
		faults = append(faults, a.sockets.Close())
	}
	if a.store != nil {
		faults = append(faults, a.store.Close())
	}
	return errors.Join(faults...)
}
