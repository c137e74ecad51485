package deploy_test

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"dormouse/internal/testkit/suite"
)

type rule struct {
	Alert, Expr string
	Annotations struct{ Description string }
}

func alertRules(t *testing.T) []rule {
	var file struct{ Groups []struct{ Rules []rule } }
	check(t, yaml.Unmarshal([]byte(read(t, "monitoring/alerts.yaml")), &file))
	if len(file.Groups) != 1 {
		t.Fatalf("%d groups of rules", len(file.Groups))
	}
	return file.Groups[0].Rules
}

func dashboardQueries(t *testing.T) (queries []string) {
	var dashboard struct{ Panels []struct{ Targets []rule } }
	check(t, json.Unmarshal([]byte(read(t, "monitoring/dashboard.json")), &dashboard))
	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			queries = append(queries, strings.ReplaceAll(target.Expr, "$__rate_interval", "1m"))
		}
	}
	if len(queries) == 0 {
		t.Fatal("the dashboard has no queries")
	}
	return queries
}

func TestEveryAlertFires(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	tests := read(t, "monitoring/alerts_test.yaml")
	for _, r := range alertRules(t) {
		if !regexp.MustCompile(`alertname: ` + r.Alert + `\s+eval_time: \w+\s+exp_alerts:\s+- exp_labels`).MatchString(tests) {
			t.Errorf("%s fires in no test", r.Alert)
		}
		if r.Annotations.Description == "" {
			t.Errorf("%s has no description that says what to do", r.Alert)
		}
	}
	run(t, nil, tool(t, "promtool"), "check", "config", "monitoring/prometheus.yaml")
	run(t, nil, tool(t, "promtool"), "test", "rules", "monitoring/alerts_test.yaml")
}

func TestDashboardQueriesArePromQL(t *testing.T) {
	suite.Integration(t)
	rules := "groups:\n- name: dashboard\n  rules:\n"
	for i, query := range dashboardQueries(t) {
		rules += fmt.Sprintf("  - {record: query%d, expr: %q}\n", i, query)
	}
	file := filepath.Join(t.TempDir(), "rules.yaml")
	write(t, file, rules)
	run(t, nil, tool(t, "promtool"), "check", "rules", file)
}

// A real node has each metric that the dashboard, the alerts and the manual name, with the
// label values that they select. All of its metrics follow the conventions of Prometheus.
func TestMetricsExist(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	program, data := dormouse(t), t.TempDir()
	n := startNode(t, program, nil, "--data="+data, "--http=:0", "--cluster=127.0.0.1:0", "--outbound-targets=127.0.0.1")
	eventually(t, func() error { return command(nil, program, "ready", "--http=:"+n.httpPort()).Run() })
	login := []string{"DORMOUSE_API=https://127.0.0.1:" + n.httpPort(), "DORMOUSE_CA=" + filepath.Join(data, "http.crt"), firstPassword(t, n)}
	run(t, login, program, "subscriptions", "add", "idle", "http://127.0.0.1:"+n.httpPort(), "--kinds=events") // it has nothing to send
	n.await("dormouse_subscription_lag_seconds", "dormouse_ready 1", "dormouse_shards_led 2", "dormouse_http_request_seconds_bucket",
		`dormouse_http_requests_total{method="GET",route="/readyz",status="200"}`)
	metrics := n.metrics()

	texts := append(dashboardQueries(t), read(t, "../docs/monitoring.md"), read(t, "../docs/overload.md"))
	for _, r := range alertRules(t) {
		texts = append(texts, r.Expr)
	}
	selector := regexp.MustCompile(`\b((?:dormouse|process)_\w+)(?:\{[^}]*(kind|state)=~?"([^"]+)")?`)
	for _, match := range selector.FindAllStringSubmatch(strings.Join(texts, "\n"), -1) {
		name, label := match[1], match[2]
		for value := range strings.SplitSeq(match[3], "|") {
			sample := name + "[ {]"
			if label != "" {
				sample += fmt.Sprintf("%s=%q", label, value)
			}
			if !regexp.MustCompile("\n" + sample).MatchString(metrics) {
				t.Errorf("the node has no %s", sample)
			}
		}
	}

	lint := exec.Command(tool(t, "promtool"), "check", "metrics")
	lint.Stdin = strings.NewReader(metrics)
	if out, err := lint.CombinedOutput(); err != nil {
		t.Errorf("promtool check metrics: %v\n%s", err, out)
	}
}
