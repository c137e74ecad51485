package api

import (
	"context"

	"dormouse/codec/platform"
	"dormouse/node/api/access"
)

// Retention manages the retention rules of the caller's tenant, which determine how long the data
// reported by devices is kept.
type Retention interface {
	// Rules returns all retention rules in the order of their creation.
	Rules(by *access.Principal) ([]platform.RetentionRule, error)
	Rule(by *access.Principal, id string) (platform.RetentionRule, error)
	// PutRule updates the rule with the ID of r, or creates a rule if r has no ID. Like RemoveRule, it requires a
	// confirmation if stored data would expire.
	PutRule(ctx context.Context, by *access.Principal, r platform.RetentionRule) (platform.RetentionRule, error)
	RemoveRule(ctx context.Context, by *access.Principal, id string) error
	// Defaults tells how long data is kept if no rule matches.
	Defaults() (platform.RetentionDefaults, error)
}
