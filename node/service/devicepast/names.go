package devicepast

import (
	"context"
	"fmt"

	"dormouse/codec/ids"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// originNames returns a function that describes the schedule, campaign or bulk operation with a bulk operation's ID. It
// gives only the ID if the name cannot be read, or if the user is limited to device groups and so may not see it.
func (s *Service) originNames(user *access.Principal) func(int64) string {
	return remember(func(id int64) string {
		origin, err := s.origins(s.tenant, id)
		if err != nil || user.Scope.Limited() {
			return fmt.Sprint("the bulk operation ", id)
		}
		return origin
	})
}

// objectNames returns a function that describes a managed object by its current name, or by its ID if no name can be read.
func objectNames(ctx context.Context, inventory api.Inventory) func(ids.Object) string {
	return remember(func(id ids.Object) string {
		m, err := inventory.Object(ctx, id)
		switch {
		case err != nil || m.Name == "":
			return "the object " + id.String()
		case m.Has("c8y_IsDeviceGroup"):
			return fmt.Sprintf("the group %q", human.Clip(m.Name, maxDetail))
		}
		return fmt.Sprintf("%q", human.Clip(m.Name, maxDetail))
	})
}

// remember returns a function that calls describe only once for each key.
func remember[K comparable](describe func(K) string) func(K) string {
	known := map[K]string{}
	return func(key K) string {
		if known[key] == "" {
			known[key] = describe(key)
		}
		return known[key]
	}
}
