package devicepast

import (
	"context"
	"errors"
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

// maxObjectNames limits the names that one timeline looks up, because each lookup can take calls to other nodes.
const maxObjectNames = 12

// objectNames returns a function that describes a managed object by its current name. It gives only the ID if the object has
// no name, if the lookup fails, or once it has looked up maxObjectNames objects.
func objectNames(ctx context.Context, inventory api.Inventory) func(ids.Object) string {
	lookups := 0
	return remember(func(id ids.Object) string {
		byID := "the object " + id.String()
		lookups++
		if lookups > maxObjectNames {
			return byID
		}
		m, err := inventory.Object(ctx, id)
		switch {
		case errors.Is(err, api.ErrNotFound):
			return "a group or device that is deleted or not visible to you"
		case err != nil || m.Name == "":
			return byID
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
