package access

import (
	"dormouse/actors/access"
	"dormouse/codec/format"
)

// checkScopeLevel rejects a limit to device groups until all nodes support it. It must run before the change
// is forwarded, because a leader of an earlier release would ignore the limit and store an unlimited user.
// The argument may be nil.
func (s *Service) checkScopeLevel(wanted *access.DeviceScope) error {
	if wanted == nil || !wanted.Limited() {
		return nil
	}
	return format.Require(s.level(), format.Fifth, "limit users to device groups")
}
