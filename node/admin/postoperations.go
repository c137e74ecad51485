package admin

import (
	"encoding/json"
	"net/http"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/node/backend"
)

// postOperationsRoutes keep the commands that run on each device after it registered. Their
// store writes the audit entries.
func (s *site) postOperationsRoutes() []route {
	return inArea("lwm2m", []route{
		{id: "getPostOperations", method: "GET", path: platform.PostOperationsPath, serve: need(access.OperationRead, s.getPostOperations),
			summary: "Show the commands that run on each device after a full registration", answer: postOperationsSchema},
		{id: "setPostOperations", method: "PUT", path: platform.PostOperationsPath, serve: need(access.OperationCreate|access.DeviceAdmin, s.putPostOperations),
			summary: "Have commands run on each device after a full registration, a line each; an empty text is none. A dry run lists what is wrong with which line",
			query:   "dryRun", body: postOperationsSchema, example: `{"text":"write /1/0/3 60\nread /3/0"}`, answer: postOperationsSchema},
	})
}

var postOperationsSchema = schemaOf[postOperations]("PostOperations", notes{"faults": "Of a dry run."})

type postOperations struct {
	Text   *string             `json:"text"`
	Faults []backend.LineFault `json:"faults,omitempty"` // of a dry run
}

func (s *site) getPostOperations(_ http.ResponseWriter, r *http.Request) (answer, error) {
	if s.after == nil {
		return answer{}, backend.ErrNotFound
	}
	text, err := s.after.PostOperations(callerOf(r))
	if err != nil {
		return answer{}, err
	}
	body, err := json.Marshal(postOperations{Text: &text})
	return answer{status: http.StatusOK, body: body}, err
}

func (s *site) putPostOperations(w http.ResponseWriter, r *http.Request) (answer, error) {
	if s.after == nil {
		return answer{}, backend.ErrNotFound
	}
	q := parseQuery(r.URL.RawQuery)
	dry := q.bool("dryRun")
	if q.err != nil {
		return answer{}, q.err
	}
	body, err := readBody(w, r)
	if err != nil {
		return answer{}, err
	}
	var wanted postOperations
	if err := json.Unmarshal(body, &wanted); err != nil || wanted.Text == nil {
		return answer{}, backend.Refuse(backend.ErrUnprocessable, `The body is {"text":"commands, a line each"}; an empty text is none.`)
	}
	if dry {
		wanted.Faults = s.after.CheckPostOperations(*wanted.Text)
		body, err := json.Marshal(wanted)
		return answer{status: http.StatusOK, body: body}, err
	}
	if err := s.after.SetPostOperations(r.Context(), callerOf(r), *wanted.Text); err != nil {
		return answer{}, err
	}
	return s.getPostOperations(w, r)
}
