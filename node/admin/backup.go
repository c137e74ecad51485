package admin

import (
	"context"
	"net/http"
	"time"

	"dormouse/node/api"
	"dormouse/node/api/access"
)

const (
	mediaBackup = "application/x-tar"
	// backupWriteTimeout is the timeout for each write of a backup to the client.
	backupWriteTimeout = 2 * time.Minute
)

// backupRoutes returns the API route that streams a backup, or nil if the server has no cluster
// backend.
func (s *site) backupRoutes() []route {
	if s.Cluster == nil {
		return nil
	}
	return inArea("cluster", []route{
		{id: "createBackup", method: "POST", path: api.BackupPath, serve: needRaw(access.Backup, http.HandlerFunc(s.sendBackup)), scope: denied,
			summary: "Stream an encrypted backup of all tenants, omitting the chunks listed in the request body. With " +
				"confirm=true, the backup is recorded as the latest backup only after POST /cluster/backup/saved",
			query: "confirm", body: shared("BackupRequest"), optionalBody: true, example: `{"have":[]}`, text: mediaBackup, limit: noTimeout},
	})
}

// sendBackup streams a backup to the client, without an overall time limit. It writes one audit entry
// before it sends the first byte, and another for the outcome.
func (s *site) sendBackup(w http.ResponseWriter, r *http.Request) {
	q := parseQuery(r.URL.RawQuery)
	confirms := q.bool("confirm")
	if q.err != nil {
		s.refuse(w, r, "cluster", q.err)
		return
	}
	control := http.NewResponseController(w)
	_ = control.SetWriteDeadline(time.Time{}) // fails only for the listeners of tests
	out := &backupStream{w: w, control: control, begin: func() { s.auditBackup(r, "backup.started", nil) }}
	err := s.Cluster.Backup(r.Context(), &paced{body: r.Body, control: control}, out)
	switch {
	case err == nil && confirms: // the client may still reject the backup, or fail to store it
		s.auditBackup(r, "backup.finished", map[string]any{"bytes": out.bytes, "confirm": true})
	case err == nil:
		outcome := map[string]any{"bytes": out.bytes}
		isCounted := s.noteBackup(r)
		if !isCounted {
			outcome["confirm"] = true // the entry alone must not count as a successful backup
		}
		s.auditBackup(r, "backup.finished", outcome)
	case !out.begun:
		s.refuse(w, r, "cluster", err)
	default:
		s.Logger.Warn("a backup failed", "by", callerOf(r).Actor(), "error", err)
		s.auditBackup(r, "backup.failed", map[string]any{"bytes": out.bytes, "reason": err.Error()})
		panic(http.ErrAbortHandler) // status 200 was already sent, so only an aborted body can signal the failure
	}
}

// noteBackup records the time of a completed backup for the cluster's health check, even if the client
// has disconnected. It logs a failure, and reports whether the backup counts as successful.
func (s *site) noteBackup(r *http.Request) bool {
	if s.Doctor == nil {
		return true
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), s.Timeout)
	defer cancel()
	err := s.Doctor.NoteBackup(ctx, api.BackupReceipt{})
	if err != nil {
		s.Logger.Warn("could not record the time of the completed backup", "error", err)
	}
	return err == nil
}

func (s *site) auditBackup(r *http.Request, activity string, outcome any) {
	if err := s.Access.Record(r.Context(), callerOf(r), access.Record{Activity: activity, What: r.URL.Path, After: outcome}); err != nil {
		s.Logger.Error("could not write the audit record for a backup", "who", callerOf(r).Actor(), "did", activity, "error", err)
	}
}

// backupStream writes a backup to an HTTP response. It limits the duration of each write, but not the
// time between writes, because an incremental backup may have nothing to send for minutes.
type backupStream struct {
	w       http.ResponseWriter
	control *http.ResponseController
	begin   func()
	begun   bool
	bytes   int64
}

func (b *backupStream) Write(p []byte) (int, error) {
	if !b.begun {
		b.begun = true
		b.begin()
		b.w.Header().Set("Content-Type", mediaBackup)
	}
	_ = b.control.SetWriteDeadline(time.Now().Add(backupWriteTimeout))
	n, err := b.w.Write(p)
	b.bytes += int64(n)
	if err == nil {
		err = b.control.Flush()
	}
	_ = b.control.SetWriteDeadline(time.Time{})
	return n, err
}
