package target

import (
	"errors"
	"strings"
	"testing"
)

// A NATS server receives the JWT of a .creds file, and may quote it in an error.
func TestErrorsRedactThePartsOfACredentialsFile(t *testing.T) {
	const jwt, seed, key = "eyJ0eXAiOiJKV1QifQ.eyJzdWIiOiJVIn0.c2lnbmF0dXJl", "SUAEXAMPLESEEDEXAMPLESEED", "TUlHSEFnRUFNQk1HQnlxR1NN"
	var c Config
	c.Credentials = "-----BEGIN NATS USER JWT-----\r\n" + jwt + "\r\n------END NATS USER JWT------\r\n\r\n" +
		"NKEY Seed printed below can be used to sign and prove identity.\n-----BEGIN USER NKEY SEED-----\n" + seed + "\n------END USER NKEY SEED------\n"
	c.Key = "-----BEGIN PRIVATE KEY-----\n" + key + "\n-----END PRIVATE KEY-----\n"
	for _, secret := range []string{jwt, seed, key, c.Credentials} {
		got := c.explainNATS(errors.New("nats: cannot use " + secret + " to prove identity")).Error()
		if strings.Contains(got, jwt) || strings.Contains(got, seed) || strings.Contains(got, key) || !strings.HasSuffix(got, " to prove identity") {
			t.Errorf("the error is %q", got)
		}
	}
}
