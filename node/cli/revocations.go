package cli

import (
	"bytes"
	"cmp"
	"context"
	"net/http"
	"strings"
	"time"

	"dormouse/node/service/pki"
)

// revoke revokes the certificates given as serial numbers or in the --file, and prints how many were
// newly revoked.
func (c *certificatesCommand) revoke() error {
	if (c.file == "") == (len(c.arguments) == 0) {
		return wrong("specify the certificates to revoke either as serial numbers or with --file, but not both")
	}
	file := []byte(strings.Join(c.arguments, "\n"))
	if c.file != "" {
		var err error
		if file, err = c.read(c.file); err != nil {
			return err
		}
	}
	if err := pki.CheckAmbiguous(file); err != nil {
		return wrong("%v", err)
	}
	header := http.Header{"Content-Type": {"application/octet-stream"}}
	answer, err := c.api.client().Send(context.Background(), http.MethodPut, pki.RevocationsPath, header, bytes.NewReader(file))
	if err != nil {
		return c.api.explain(err)
	}
	answer.Body.Close()
	return c.say("Certificates revoked: %s. Already revoked: %s.", shown(answer.Header.Get(pki.NewlyRevokedHeader)), shown(answer.Header.Get(pki.AlreadyRevokedHeader)))
}

func (c *certificatesCommand) listRevoked() error {
	return printTable(c.invocation, pki.RevocationsPath, "crls", "SERIAL\tREVOKED\tUNDER", all, func(r pki.Revocation) []string {
		return []string{r.Serial, r.Date.Format(time.RFC3339), shown(cmp.Or(r.Issuer, "every CA"))}
	})
}
