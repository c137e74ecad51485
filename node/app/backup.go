package app

import (
	"context"
	"io"
	"time"

	"dormouse/node/api"
	"dormouse/node/ops/backup"
)

// openBackups creates the backup service, which handles backup requests from clients and from other
// nodes, and registers its metrics.
func (a *App) openBackups(Options) error {
	a.backups = backup.New(backup.Options{
		Door: a.door, Store: a.store, Ring: a.ring, Level: a.formats.Level, SealChecks: a.sealKeys.Checks, ClusterKeys: a.sealKeys.RequiredByCluster,
		Propose: a.engine.Propose, Outage: func() string { return api.DescribeOutage(a.readiness().Ready()) },
	})
	a.backups.UseHistory(backupHistory{a})
	a.metrics.Counter("backup_read_bytes_total", "Uncompressed bytes of records that the backups requested from this node have read.",
		func() float64 { return float64(a.backups.ReadBytes()) })
	a.metrics.Counter("backup_reused_bytes_total", "Uncompressed bytes of records that the backups requested from this node did not read, because they were unchanged.",
		func() float64 { return float64(a.backups.ReusedBytes()) })
	a.metrics.Gauge("backup_last_success_timestamp_seconds", "Time at which the last backup of the cluster was stored, in Unix time; 0 if there is no backup.", func() float64 {
		last, _ := a.lastBackup.Time() // zero if the time cannot be read; the doctor command reports that failure
		return float64(max(0, last.Unix()))
	})
	return backup.Started(a.config.Data)
}

// lastBackupBegan implements endpoint.Env.LastBackupBegan.
func (a *App) lastBackupBegan() time.Time {
	began, _ := a.lastBackup.Began() // zero after an error, so that new keys keep waiting
	return began
}

// backupHistory implements backup.History by delegating to App.lastBackup, which is created after the
// backup service.
type backupHistory struct{ a *App }

func (h backupHistory) Mark(ctx context.Context) (int64, error) { return h.a.lastBackup.Mark(ctx) }
func (h backupHistory) Has(mark int64) (bool, error)            { return h.a.lastBackup.Has(mark) }

// Backup reads a backup request, and writes a backup of all shards to the writer to. It implements
// api.Cluster.
func (c clusterAPI) Backup(ctx context.Context, request io.Reader, to io.Writer) error {
	c.a.sealKeys.MendFile()
	return c.a.backups.Take(ctx, request, to)
}
