package admin

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/http/pprof"

	"dormouse/internal/util/release"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// operatorRoutes are what an operator looks at: health, version, profiles and metrics.
func (s *site) operatorRoutes(o Options) []route {
	routes := inArea("general", []route{
		{id: "checkLiveness", method: "GET", path: "/livez", serve: public(s.live), scope: neutral,
			summary: "Check that the process is running", answer: healthSchema, limit: unlimited},
		{id: "checkReadiness", method: "GET", path: "/readyz", serve: public(s.readiness), scope: neutral,
			summary: "Check that the node is ready to serve requests; if not, the 503 response gives the reason", answer: healthSchema,
			otherAnswers: answers{http.StatusServiceUnavailable: healthSchema}, limit: unlimited,
			parameters: []parameter{{name: "partial", schema: tree{"type": "boolean"},
				description: "If true, shards without a leader are tolerated as long as the node reaches the leader of another shard."}}},
		{id: "checkServing", method: "GET", path: "/servez", serve: public(servingCheck(o.Serving)), scope: neutral,
			summary: "Check that a load balancer should send traffic to the node; if not, the 503 response gives the reason", answer: healthSchema,
			otherAnswers: answers{http.StatusServiceUnavailable: healthSchema}, limit: unlimited},
		{id: "getVersion", method: "GET", path: "/version", serve: public(versionOf(o.Version)), scope: neutral,
			summary: "Show the version of the program", answer: versionSchema, limit: unlimited},
		{id: "listGoProfiles", method: "GET", path: "/debug/pprof/", serve: needRaw(access.PlatformAdmin, http.HandlerFunc(pprof.Index)), scope: denied,
			purpose: access.ForRescue, summary: "List the profiles of the Go runtime", text: "text/html", limit: unlimited},
		{id: "getCommandLine", method: "GET", path: "/debug/pprof/cmdline", serve: needRaw(access.PlatformAdmin, http.HandlerFunc(pprof.Cmdline)), scope: denied,
			summary: "Show the command line with which the node was started", text: "text/plain", limit: unlimited},
		{id: "getCPUProfile", method: "GET", path: "/debug/pprof/profile", serve: needRaw(access.PlatformAdmin, http.HandlerFunc(pprof.Profile)), scope: denied,
			purpose: access.ForRescue, summary: "Record a CPU profile", text: "application/octet-stream", limit: unlimited},
		{id: "getSymbols", method: "GET", path: "/debug/pprof/symbol", serve: needRaw(access.PlatformAdmin, http.HandlerFunc(pprof.Symbol)), scope: denied,
			purpose: access.ForRescue, summary: "Look up function names for a Go runtime profile", text: "text/plain", limit: unlimited},
		{id: "getExecutionTrace", method: "GET", path: "/debug/pprof/trace", serve: needRaw(access.PlatformAdmin, http.HandlerFunc(pprof.Trace)), scope: denied,
			purpose: access.ForRescue, summary: "Record an execution trace", text: "application/octet-stream", limit: unlimited},
	})
	if o.Metrics == nil {
		return routes
	}
	return append(routes, route{id: "getMetrics", method: "GET", path: "/metrics", serve: needRaw(access.PlatformAdmin, o.Metrics), scope: denied,
		purpose: access.ForRescue, summary: "Show the metrics of the node for Prometheus", text: "text/plain", limit: unlimited, area: "general"})
}

var (
	versionSchema = schemaOf[release.Build]("Version", nil)
	healthSchema  = schemaOf[api.Health]("Health", nil)
)

func healthAnswer(code int, h api.Health) (answer, error) {
	body, err := json.Marshal(h)
	return answer{status: code, media: mediaStatus, body: body}, err
}

// live answers that the process runs: an orchestrator that sees no answer
// starts it anew, which would not mend a full disk. So it asks nothing else.
func (s *site) live(http.ResponseWriter, *http.Request) (answer, error) {
	return healthAnswer(http.StatusOK, api.Health{Status: "alive"})
}

// readiness answers 503 and names what is not ready; ?verbose has no effect,
// since all conditions are always shown.
func (s *site) readiness(_ http.ResponseWriter, r *http.Request) (answer, error) {
	if parseQuery(r.URL.RawQuery).bool("partial") { // an invalid value selects the stricter check
		return answerConditions("ready", s.PartlyReady())
	}
	return answerConditions("ready", s.Ready())
}

// servingCheck returns the handler of the health check for load balancers.
func servingCheck(conditions func() []api.Condition) handler {
	return func(http.ResponseWriter, *http.Request) (answer, error) {
		return answerConditions("serving", conditions())
	}
}

// answerConditions responds with 200 and the given state if all conditions are met, and with 503 otherwise.
func answerConditions(state string, conditions []api.Condition) (answer, error) {
	body := api.Health{Status: state, Conditions: conditions}
	for _, c := range body.Conditions {
		if !c.Ready {
			body.NotReady = append(body.NotReady, c.Name)
		}
	}
	if len(body.NotReady) == 0 {
		return healthAnswer(http.StatusOK, body)
	}
	body.Status = "not " + state
	return healthAnswer(http.StatusServiceUnavailable, body)
}

// versionOf answers what the binary says of itself.
func versionOf(name string) handler {
	v := release.Current()
	v.Version = cmp.Or(name, v.Version)
	body, err := json.Marshal(v)
	return func(http.ResponseWriter, *http.Request) (answer, error) {
		return answer{status: http.StatusOK, media: "version", body: body}, err
	}
}

// explainOutage gives a 503 its cause where the cluster has lost its majority: trying again
// does not help then. A client whose change may have been made must still read that.
func (s *site) explainOutage(v api.Verdict, sentence string) string {
	outage := api.DescribeOutage(s.Ready())
	switch {
	case outage == "":
		return sentence
	case v.Kind == api.ErrUnknown:
		return sentence + " " + outage
	}
	return outage
}
