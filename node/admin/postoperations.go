package admin

import (
	"encoding/json"
	"net/http"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// postOperationsRoutes returns the API routes that manage the commands that run on each device after it
// has registered. The store of these commands writes the audit entries.
func (s *site) postOperationsRoutes() []route {
	return inArea("lwm2m", []route{
		{id: "getPostOperations", method: "GET", path: platform.PostOperationsPath, serve: need(access.OperationRead, s.getPostOperations), scope: denied,
			summary: "Show the commands that run on each device after a full registration", answer: postOperationsSchema},
		{id: "setPostOperations", method: "PUT", path: platform.PostOperationsPath, serve: need(access.OperationCreate|access.DeviceAdmin, s.putPostOperations), scope: denied,
			summary: "Set the commands (one per line) that run on each device after a full " +
				"registration. With dryRun, the response lists the errors by line",
			query: "dryRun", body: postOperationsSchema, example: `{"text":"write /1/0/3 60\nread /3/0"}`, answer: postOperationsSchema},
	})
}

var postOperationsSchema = schemaOf[api.CommandText]("PostOperations", notes{"faults": "The errors in the commands. Included only in the response to a dry run."})

func (s *site) getPostOperations(_ http.ResponseWriter, r *http.Request) (answer, error) {
	if s.PostOperations == nil {
		return answer{}, api.ErrNotFound
	}
	text, err := s.PostOperations.PostOperations(callerOf(r))
	return jsonAnswer("", api.CommandText{Text: &text}, err)
}

// putPostOperations stores the tenant's post-registration commands. In a dry run, it only responds with
// their validation errors.
func (s *site) putPostOperations(w http.ResponseWriter, r *http.Request) (answer, error) {
	if s.PostOperations == nil {
		return answer{}, api.ErrNotFound
	}
	q := parseQuery(r.URL.RawQuery)
	dry := q.bool("dryRun")
	if q.err != nil {
		return answer{}, q.err
	}
	body, err := readBody(w, r)
	if err == nil {
		err = onlyFields(body, "text", "faults") // a client may send back the response to a dry run
	}
	if err != nil {
		return answer{}, err
	}
	var wanted api.CommandText
	if err := json.Unmarshal(body, &wanted); err != nil || wanted.Text == nil {
		return answer{}, api.Refuse(api.ErrUnprocessable, `The request body must have the form {"text":"COMMANDS"}, with one command per line. An empty text removes all commands.`)
	}
	if dry {
		wanted.Faults = s.PostOperations.CheckPostOperations(*wanted.Text)
		return jsonAnswer("", wanted, nil)
	}
	if err := s.PostOperations.SetPostOperations(r.Context(), callerOf(r), *wanted.Text); err != nil {
		return answer{}, err
	}
	return s.getPostOperations(w, r)
}
