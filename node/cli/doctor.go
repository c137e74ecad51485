package cli

import (
	"cmp"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"dormouse/internal/util/cmdtree"
	"dormouse/node/api"
	"dormouse/node/config"
	"dormouse/node/ops/doctor"
)

// doctorStatuses maps the status of a diagnosis to the exit status of `dormouse doctor`. Any other
// diagnosis exits with statusUnchecked.
var doctorStatuses = map[api.Severity]int{api.SeverityWell: Done, api.SeverityFault: Failed, api.SeverityWarning: 3}

const (
	statusUnchecked = 4
	// readyTimeout is the timeout for the /readyz request, and diagnosisTimeout is the timeout for
	// every other request of `dormouse doctor`.
	readyTimeout     = 5 * time.Second
	diagnosisTimeout = 10 * time.Second
)

func init() { registerOffline(declareDoctor) }

func declareDoctor(inv *invocation) command {
	c := &clusterCommand{people: inv}
	var dir string
	return command{
		Use: "doctor", Short: "diagnose problems in a cluster, and suggest fixes", Topic: cmdtree.Cluster,
		Long: `The command checks nodes, shards, disks, clocks, certificates, upgrades, the addresses for firmware downloads and the age of the
last backup. It does not change anything. The full check requires the permission platform:admin.
Without a login, the command reports only whether the node is ready, and if not, why.

The exit status is 0 if no problem was found, 1 if a fault was found, 3 if there are only warnings, and 4 if no fault was found
but some checks could not be run.`,
		Run: func() error { return c.doctor(dir) },
		Flags: inv.withLoginFlags(func(f *flagSet) {
			f.StringVar(&dir, "data", "", "check the data `DIRECTORY` of a stopped node, instead of contacting a running node")
			f.BoolVar(&c.json, "json", false, "print the findings as JSON")
		}),
	}
}

func (c *clusterCommand) doctor(dir string) error {
	switch given := c.flags.Changed; {
	case given("data") && (dir == "" || given("api") || given("user")):
		return wrong("--data requires a directory, and cannot be combined with --api or --user")
	case given("data"):
		return c.diagnoseData(dir)
	}
	err := c.openAPI()
	if _, wrongAddress := errors.AsType[cmdtree.UsageError](err); wrongAddress {
		return err
	} else if err != nil {
		return c.printDiagnosis(diagnoseUnreachable(err))
	}
	return c.printDiagnosis(c.diagnose())
}

// diagnoseData checks the data directory of a stopped node. The thresholds for free space come from the
// node's environment variables and configuration file.
func (c *clusterCommand) diagnoseData(dir string) error {
	settings := config.Default()
	if loaded, err := config.Load(config.System(nil)); err == nil {
		settings = loaded.Config
	}
	return c.printDiagnosis(doctor.DiagnoseDirectory(dir, int64(settings.LowSpace), int64(settings.FullSpace)))
}

// diagnose fetches the cluster's health report from the node. If that fails, the report is based
// only on whether the node is ready.
func (c *clusterCommand) diagnose() api.Diagnosis {
	conditions, err := c.readiness()
	if err != nil {
		return diagnoseUnreachable(err)
	}
	c.api.http.Timeout = diagnosisTimeout
	var d api.Diagnosis
	_, err = c.get(api.DoctorPath, &d)
	if err == nil && d.Status == "" {
		err = fmt.Errorf("the response from %s does not contain a diagnosis", c.api.base)
	}
	if err == nil {
		return d
	}
	if conditions == nil {
		return diagnoseUnreachable(err)
	}
	return doctor.DiagnoseReadiness(c.api.base, conditions, api.Finding{
		Code: "not_asked", Sentence: "Only the node's readiness was checked: " + asSentence(err),
		Cure: "The other checks require a login with the permission platform:admin. If this node cannot respond, specify another node " +
			"with --api.",
	})
}

// readiness fetches the node's readiness conditions from /readyz, without credentials. It returns an error
// only if there is no HTTP response at all. An unexpected response is tolerated, because a proxy in front of
// the node may block this route.
func (c *clusterCommand) readiness() ([]api.Condition, error) {
	client := c.api.http
	client.Timeout = readyTimeout
	response, err := client.Get(c.api.base + "/readyz")
	if os.IsTimeout(err) {
		return nil, fmt.Errorf("the node at %s did not respond within %v: it is either hanging or unreachable over "+
			"the network", c.api.base, readyTimeout)
	} else if err != nil {
		return nil, c.api.unreachable(err)
	}
	defer response.Body.Close()
	var answer api.Health
	_ = json.NewDecoder(response.Body).Decode(&answer) // if this is not a node, the next request reports that
	return answer.Conditions, nil
}

// diagnoseUnreachable returns the diagnosis for a node that could not be queried because of err.
func diagnoseUnreachable(err error) api.Diagnosis {
	findings := []api.RatedFinding{{Severity: api.SeverityUnchecked, Topic: "nodes", Finding: api.Finding{
		Code: "no_answer", Sentence: "Nothing was checked: " + asSentence(err),
		Cure: "Specify another node with --api. If the node does not start, run this command on its machine: dormouse doctor --data DIR",
	}}}
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok && invalid.Reason == x509.Expired {
		findings = append(findings, api.RatedFinding{Severity: api.SeverityFault, Topic: "certificates", Finding: api.Finding{
			Code: "certificate_expired", Sentence: "The node's HTTPS certificate or its CA certificate has expired or is not " +
				"valid yet: " + invalid.Detail + ".",
			Cure: "Check the clock of this machine. If the clock is correct, replace the files named by --http-cert and --http-key " +
				"with a new certificate and key, and send SIGHUP to the node. SIGHUP also renews a certificate that the node generated itself.",
		}})
	}
	return api.NewDiagnosis(findings, nil)
}

func asSentence(err error) string { return strings.TrimSuffix(err.Error(), ".") + "." }

// printDiagnosis prints a diagnosis as text or JSON, and returns an error that carries the
// corresponding exit status.
func (c *clusterCommand) printDiagnosis(d api.Diagnosis) error {
	var text strings.Builder
	if c.json {
		encoder := json.NewEncoder(&text)
		encoder.SetEscapeHTML(false)
		_ = encoder.Encode(d) // cannot fail, because d holds only strings
	} else {
		writeDiagnosis(&text, d)
	}
	if _, err := fmt.Fprint(c.Out, text.String()); err != nil {
		return fmt.Errorf("cannot print the results of the checks: %w", err)
	}
	if status, known := doctorStatuses[d.Status]; known {
		return ending(status)
	}
	return ending(statusUnchecked)
}

func writeDiagnosis(to *strings.Builder, d api.Diagnosis) {
	labels := map[api.Severity]string{api.SeverityFault: "FAULT", api.SeverityUnchecked: "NOT CHECKED", api.SeverityWarning: "WARNING"}
	for _, f := range d.Findings {
		fmt.Fprintf(to, "%s: %s\n  %s\n\n", cmp.Or(labels[f.Severity], string(f.Severity)), f.Sentence, f.Cure)
	}
	for _, c := range d.Checked {
		fmt.Fprintf(to, "ok  %-13s %s\n", c.Topic, c.Sentence)
	}
	if len(d.Checked) > 0 {
		to.WriteByte('\n')
	}
	if d.Tolerance != nil {
		fmt.Fprintf(to, "%s\n\n", d.Tolerance.Sentence)
	}
	fmt.Fprintln(to, d.Summary())
}
