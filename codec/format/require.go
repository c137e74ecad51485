package format

import "errors"

// ErrUpgrade is wrapped by the errors that reject a feature until the cluster's upgrade has been
// finalized. The API responds with 409 Conflict and the message of the error from Require.
var ErrUpgrade = errors.New("the upgrade is not finished")

// Require checks that the cluster's current format level, inForce, is at least the level that a feature
// needs. If it is not, Require returns an error that wraps ErrUpgrade, because the feature's data cannot be
// encoded yet or nodes of the older release could not process it. The last argument completes the error
// message "The cluster cannot ...", for example with "keep the author of an operation".
func Require(inForce, wanted Level, to string) error {
	if inForce >= wanted {
		return nil
	}
	return &UpgradeError{to}
}

// UpgradeError is the error returned by Require. It wraps ErrUpgrade, and its message tells the user
// how to finish the upgrade.
type UpgradeError struct{ to string }

func (e *UpgradeError) Error() string {
	return "The cluster cannot " + e.to + " until its upgrade is finalized. " +
		"When every node runs the new release, run \"dormouse members finalize\"."
}

// Unwrap returns ErrUpgrade, so that errors.Is matches it.
func (e *UpgradeError) Unwrap() error { return ErrUpgrade }
