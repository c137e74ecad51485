package app

import (
	"errors"
	"fmt"
	"slices"

	"dormouse/actors/endpoint"
	"dormouse/node/ops/backup"
)

// checkRecords verifies that the node's table of records is complete, and that it names exactly the hooks that the
// endpoints, the services and the restore provide. A life cycle would otherwise leave records behind without an error.
func (a *App) checkRecords(all serviceList) error {
	err := errors.Join(a.records.Check(), a.records.CheckHooks(slices.Concat(endpoint.Hooks(), all.Hooks(), backup.Hooks())))
	if err != nil {
		return fmt.Errorf("this program's declarations of records are inconsistent: %w", err)
	}
	return nil
}
