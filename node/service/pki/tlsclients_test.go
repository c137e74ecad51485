package pki

import (
	"context"
	"fmt"
	"testing"

	"dormouse/actors/endpoint"
	"dormouse/node/transport/refusals"
)

// A client may give up for good after an alert, so a cause that is the server's must not produce one.
func TestOnlyALastingCauseFailsATLSHandshake(t *testing.T) {
	for cause, want := range map[error]error{
		&Refusal{Cause: refusals.Revoked}:               errCertificateRejected,
		&Refusal{Cause: refusals.Suspended}:             errTLSSuspended,
		fmt.Errorf("commit: %w", endpoint.ErrSuspended): errTLSSuspended,
		&Refusal{Cause: refusals.DiskFull}:              errTLSUnavailable,
		endpoint.ErrFull:                                errTLSUnavailable,
		endpoint.ErrCredentials:                         errTLSUnavailable,
		context.DeadlineExceeded:                        errTLSUnavailable,
	} {
		if got := rejectionFor(cause); got.Error() != want.Error() {
			t.Errorf("for %q, the client is told %q, want %q", cause, got, want)
		}
	}
}
