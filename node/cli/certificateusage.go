package cli

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"dormouse/internal/util/pemfile"
	"dormouse/node/service/pki"
)

// readUsage fetches the certificate usage of a tenant, given the API path of the tenant's trusted
// certificates. It prints a warning if some shards did not respond.
func (c *certificatesCommand) readUsage(path string) (usage pki.Usage, err error) {
	err = c.ask(http.MethodGet, strings.TrimSuffix(path, "trusted-certificates")+"certificate-usage", nil, &usage)
	if usage.MissingShards > 0 {
		fmt.Fprintf(c.Err, "Some devices are missing from this result, because %d of the shards did not respond.\n", usage.MissingShards)
	}
	return usage, err
}

func (c *certificatesCommand) listEnding() error {
	path, err := c.path()
	if err != nil {
		return err
	}
	usage, err := c.readUsage(path)
	if err != nil {
		return err
	}
	rows := [][]string{{"DEVICE", "ENDS", "CA"}}
	for _, d := range usage.EndingDevices {
		rows = append(rows, []string{shown(d.Endpoint), d.NotAfter.Format(time.RFC3339), d.Fingerprint})
	}
	err = printList(c.invocation, usage.EndingDevices, rows)
	if err == nil && usage.Ending > int64(len(usage.EndingDevices)) {
		fmt.Fprintf(c.Err, "The list is truncated: the certificates of %d devices expire soon.\n", usage.Ending)
	}
	return err
}

// warnOfDates prints a warning for each certificate in a device's x509ClientCertificate that is expired
// or not yet valid. This is not an error, because the device may have a newer certificate for the same
// key.
func (p *people) warnOfDates(text string) {
	chain, _ := pemfile.Certificates([]byte(text)) // the API rejects a certificate that cannot be parsed
	for _, c := range chain {
		fault := "expired on " + c.NotAfter.UTC().Format(time.RFC3339)
		if now := time.Now(); now.Before(c.NotBefore) {
			fault = "is not valid before " + c.NotBefore.UTC().Format(time.RFC3339)
		} else if !now.After(c.NotAfter) {
			continue
		}
		_ = p.say("dormouse: warning: the certificate %s %s. A device that presents this certificate now will "+
			"be rejected.", shown(c.Subject.String()), fault)
	}
}
