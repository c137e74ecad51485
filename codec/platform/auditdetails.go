package platform

// AuditDetails holds the values that the text of an audit record is made of (docs/logins.md).
type AuditDetails struct {
	Subject  string `json:"subject"`            // what was changed: an API path, or a kind and a name as in user/ann
	Kind     string `json:"kind,omitempty"`     // the kind in Subject; empty for an API path
	Name     string `json:"name,omitempty"`     // the name or ID in Subject
	Query    string `json:"query,omitempty"`    // the query string of a request that selected by a filter
	Relation string `json:"relation,omitempty"` // the relation that was changed, such as childAssets
	ChildID  string `json:"childId,omitempty"`  // the child that was removed from Relation
	Address  string `json:"address,omitempty"`  // the source address of the request
	TokenID  string `json:"tokenId,omitempty"`  // the token that authenticated the request
}
