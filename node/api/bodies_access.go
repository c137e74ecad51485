package api

import "dormouse/node/api/access"

// TenantProperties are those of a tenant's customProperties that the server interprets.
type TenantProperties struct {
	Quotas *access.Quotas `json:"quotas,omitempty"`
}

// NewToken is the request that creates an API token.
type NewToken struct {
	Label       string   `json:"label,omitempty"`
	Permissions []string `json:"permissions,omitzero"` // nil for all permissions of the caller
	Expires     string   `json:"expires,omitempty"`    // a time; empty for 90 days from now
}

// LossConfirmation is the request body of a repair that may lose data.
type LossConfirmation struct {
	Confirm string `json:"confirm"`
}

// Health is the response of the liveness and readiness checks.
type Health struct {
	Status     string      `json:"status"`
	NotReady   []string    `json:"notReady,omitempty"`
	Conditions []Condition `json:"conditions,omitempty"`
}
