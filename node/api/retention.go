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
	// ReviewRule and ReviewRemoval return the stored data that would expire through PutRule and RemoveRule.
	ReviewRule(ctx context.Context, by *access.Principal, r platform.RetentionRule) (ConfigEffect, error)
	ReviewRemoval(ctx context.Context, by *access.Principal, id string) (ConfigEffect, error)
	// PutRule updates the rule with the ID of r, or creates a rule if r has no ID. Like RemoveRule, it requires
	// consent to ExpireData if stored data would expire.
	PutRule(ctx context.Context, by *access.Principal, r platform.RetentionRule, consent ...string) (platform.RetentionRule, error)
	RemoveRule(ctx context.Context, by *access.Principal, id string, consent ...string) error
	// Defaults tells how long data is kept if no rule matches.
	Defaults() (platform.RetentionDefaults, error)
}
