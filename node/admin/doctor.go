package admin

import (
	"net/http"

	"dormouse/node/api"
	"dormouse/node/api/access"
)

// doctorRoutes returns the API routes that diagnose the cluster and confirm that a backup has been
// stored.
func (s *site) doctorRoutes() []route {
	if s.Doctor == nil {
		return nil
	}
	diagnose := func(_ http.ResponseWriter, r *http.Request) (answer, error) {
		q := parseQuery(r.URL.RawQuery)
		cachedScans := q.bool("cachedScans")
		if q.err != nil {
			return answer{}, q.err
		}
		d, err := s.Doctor.Diagnose(r.Context(), cachedScans)
		return jsonAnswer(mediaNodes, d, err)
	}
	const example = `{"sealKeyCopies":["73221374"]}`
	saved := func(w http.ResponseWriter, r *http.Request) (answer, error) {
		var receipt api.BackupReceipt
		err := readOptionalJSON(w, r, &receipt)
		if err != nil {
			return answer{}, err
		}
		return answer{}, s.Doctor.NoteBackup(r.Context(), receipt)
	}
	return inArea("cluster", []route{
		{id: "confirmBackup", method: "POST", path: api.BackupSavedPath, serve: need(access.Backup, saved), scope: denied,
			summary: "Confirm that a backup downloaded with confirm=true has been stored. This fails with 409 while the seal key " +
				"is known to exist only in a data directory",
			body: backupReceiptSchema, optionalBody: true, example: example, audit: "backup.saved"},
		{id: "diagnoseCluster", method: "GET", path: api.DoctorPath, serve: operate(diagnose), purpose: access.ForRescue, scope: denied,
			summary: "Diagnose the cluster: list its problems with their remedies, and the checks that passed", answer: diagnosisSchema,
			parameters: []parameter{cachedScansParameter}},
	})
}

var cachedScansParameter = parameter{name: "cachedScans", schema: tree{"type": "boolean"},
	description: "Allows the findings about the devices of a large fleet to be up to 30 seconds old, which makes frequent requests cheaper."}

var backupReceiptSchema = schemaOf[api.BackupReceipt]("BackupReceipt", notes{
	"sealKeyCopies": "The fingerprints of the seal keys of which the client has a copy outside the data directories. The node remembers them.",
	"mark": "The field mark of the backup's manifest, which shows whether the backup contains the keys of a rotation. " +
		"Without it, the node assumes the oldest backup that has begun since the last successful one.",
})

var diagnosisSchema = schemaOf[api.Diagnosis]("Diagnosis", notes{
	"status":        "The highest severity among the findings.",
	"findings":      "The problems that were found, most severe first.",
	"findings.code": "A machine-readable code for the finding, such as node_down.",
	"tolerance":     "The running nodes and the zones of which any one may fail now, and those that are needed. A single node omits this field.",
	"checked":       "The topics that were checked completely without finding a problem.",
}).enum("status", "well warning unchecked fault").
	enum("findings.severity", "warning unchecked fault")
