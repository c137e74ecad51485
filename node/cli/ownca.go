package cli

import (
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"net/http"
	"slices"
	"time"

	"dormouse/node/service/pki"
)

// changeOwnCA returns a subcommand function that creates or renews the tenant's own CA by posting to
// the given API path, and prints the CA's expiry date.
func (c *certificatesCommand) changeOwnCA(path string) func() error {
	return func() error {
		var own pki.Certificate
		if err := c.ask(http.MethodPost, path, nil, &own); err != nil {
			return err
		}
		return c.say("The tenant's own CA, %s (%s), is valid until %s.", shown(own.Name), own.Fingerprint, own.NotAfter.Format(time.DateOnly))
	}
}

func (c *certificatesCommand) exportOwnCA() error {
	_, list, err := c.readAll()
	if err != nil {
		return err
	}
	i := slices.IndexFunc(list, func(ca pki.Certificate) bool { return ca.Own })
	if i < 0 {
		return fmt.Errorf("the tenant does not have its own CA; to create one, run: %s", c.hint("certificates create-ca"))
	}
	der, err := base64.StdEncoding.DecodeString(list[i].PEM)
	if err != nil {
		return err
	}
	return pem.Encode(c.Out, &pem.Block{Type: "CERTIFICATE", Bytes: der})
}
