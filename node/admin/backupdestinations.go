package admin

import (
	"net/http"

	"dormouse/node/api/access"
	"dormouse/node/ops/backup"
)

// BackupDestinationRoutes returns the API routes with which the backup command notices that a destination has lost its backups.
func BackupDestinationRoutes(service backup.Destinations) RouteSet {
	const example = `{"mount":"/mnt/nas","backup":"2027-01-15T08-00-00.123Z.json"}`
	get := func(_ http.ResponseWriter, r *http.Request) (answer, error) {
		d, err := service.Destination(r.PathValue("name"))
		return jsonAnswer("", d, err)
	}
	note := func(_ http.ResponseWriter, r *http.Request, saved backup.Saved) (answer, error) {
		return answer{}, service.NoteDestination(r.Context(), r.PathValue("name"), saved)
	}
	return RouteSet{func(*site) []route {
		return inArea("cluster", []route{
			{id: "getBackupDestination", method: "GET", path: backup.DestinationPath + "{name}", serve: need(access.Backup, get), scope: denied,
				summary: "Show which backups a destination has received", answer: backupDestinationSchema},
			{id: "noteBackupDestination", method: "POST", path: backup.DestinationPath + "{name}", serve: need(access.Backup, withJSON(note)), scope: denied,
				summary: "Record that a destination has received a backup", body: savedBackupSchema, example: example, audit: "destination.used"},
		})
	}}
}

var backupDestinationSchema = schemaOf[backup.Destination]("BackupDestination", notes{
	"id":       "The name that the client has chosen for the destination.",
	"mount":    "The mount point below which the last backup was saved.",
	"backups":  "The names of the last 64 backups, newest first.",
	"restored": "When the cluster's data was last restored, in Unix milliseconds.",
})

var savedBackupSchema = schemaOf[backup.Saved]("SavedBackup", notes{
	"backup": "The name of the backup's manifest, or " + backup.ParquetArchive + ". For an archive that knows erasures which the " +
		"cluster lacks, it is " + backup.ArchiveWithLostErasures + ".",
})
