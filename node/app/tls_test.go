package app

import (
	"context"
	"fmt"
	"testing"

	"dormouse/actors/endpoint"
	"dormouse/node/internal/pki/trust"
	"dormouse/node/refusals"
)

// A client may give up for good after an alert, so a cause that is the server's must not produce one.
func TestOnlyALastingCauseFailsATLSHandshake(t *testing.T) {
	for cause, want := range map[error]error{
		&trust.Refusal{Cause: refusals.Revoked}:         errCertificateRejected,
		&trust.Refusal{Cause: refusals.Suspended}:       errTLSSuspended,
		fmt.Errorf("commit: %w", endpoint.ErrSuspended): errTLSSuspended,
		&trust.Refusal{Cause: refusals.DiskFull}:        errTLSUnavailable,
		endpoint.ErrFull:                                errTLSUnavailable,
		endpoint.ErrCredentials:                         errTLSUnavailable,
		context.DeadlineExceeded:                        errTLSUnavailable,
	} {
		if got := rejectionFor(cause); got.Error() != want.Error() {
			t.Errorf("for %q, the client is told %q, want %q", cause, got, want)
		}
	}
}
