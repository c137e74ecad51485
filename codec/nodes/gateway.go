package nodes

import (
	"strings"

	"dormouse/codec/lwm2m"
)

// Gateway wraps the object model of a device that has object 25. With it, the values of end devices,
// whose paths have a prefix, are left out, and do not make the whole payload an error.
type Gateway struct {
	lwm2m.Types
	LeftOut int // records, or keys of LwM2M CBOR
}

// HasPrefix reports a name such as /dev0/3303/0/5700: a segment that is no number, and then a path.
func (n Names) HasPrefix(baseName, name string) bool {
	if len(baseName) > MaxName || len(name) > MaxName {
		return false
	}
	if strings.HasSuffix(baseName, "/") {
		name = strings.TrimPrefix(name, "/")
	}
	prefix, rest, _ := strings.Cut(strings.TrimPrefix(n.strip(baseName+name), "/"), "/")
	if strings.Trim(prefix, "0123456789") == "" {
		return false
	}
	p, err := lwm2m.ParsePath("/" + rest)
	return err == nil && !p.IsRoot()
}
