package admin

import (
	"net/http"

	"dormouse/codec/platform"
	"dormouse/node/api"
)

// StartUnavailable starts the listener of a node that cannot serve yet. /livez succeeds, and all other requests
// receive 503 with the unmet condition. Only the options Address, TLS and Logger are used.
func StartUnavailable(o Options, unmet func() api.Condition) (*Server, error) {
	s := &Server{done: make(chan struct{})}
	return s.listen(o, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		response, err := answerUnavailable(r.URL.Path, unmet())
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		response.write(w, r)
	}))
}

func answerUnavailable(path string, unmet api.Condition) (answer, error) {
	switch path {
	case "/livez":
		return healthAnswer(http.StatusOK, api.Health{Status: "alive"})
	case "/readyz":
		return answerConditions("ready", []api.Condition{unmet})
	case "/servez":
		return answerConditions("serving", []api.Condition{unmet})
	}
	fault := platform.Fault{Error: "general/" + http.StatusText(http.StatusServiceUnavailable), Message: unmet.Detail}
	return answer{status: http.StatusServiceUnavailable, media: platform.MediaError, body: platform.Encode(fault)}, nil
}
