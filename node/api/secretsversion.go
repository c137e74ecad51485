package api

import (
	"crypto/sha256"
	"fmt"
)

// SecretsVersionHeader is the response header with a text that changes whenever a secret of the resource does. The
// body of the response never shows these secrets.
const SecretsVersionHeader = "Dormouse-Secrets-Version"

// SecretsVersion returns a value for SecretsVersionHeader. The secrets must be encrypted, so that the result cannot be
// used to test a guess.
func SecretsVersion(sealed ...[]byte) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%x", sealed))
	return fmt.Sprintf("%x", sum[:8])
}
