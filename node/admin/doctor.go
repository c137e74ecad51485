package admin

import (
	"net/http"

	"dormouse/actors/access"
	"dormouse/node/backend"
)

var doctorPages = map[string]page{
	"GET " + backend.DoctorPath:       {does: "Say what is wrong with the cluster, what to do about it, and what was checked", answer: "Diagnosis"},
	"POST " + backend.BackupSavedPath: {does: "Confirm that a backup which was fetched with confirm=true is stored"},
}

func (s *site) doctorRoutes(mux *http.ServeMux) {
	diagnose := func(_ http.ResponseWriter, r *http.Request) (answer, error) {
		d, err := s.doctor.Diagnose(r.Context())
		return jsonAnswer(mediaNodes, d, err)
	}
	saved := func(_ http.ResponseWriter, r *http.Request) (answer, error) {
		return answer{}, s.doctor.NoteBackup(r.Context())
	}
	for pattern, m := range map[string]methods{
		backend.DoctorPath:      {http.MethodGet: operate(diagnose)},
		backend.BackupSavedPath: {http.MethodPost: need(access.Backup, saved).audited("backup.saved", nil)},
	} {
		s.mount(mux, pattern, resource{area: "cluster", methods: m}, s.bounded)
	}
}
