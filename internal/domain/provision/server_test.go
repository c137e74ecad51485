package provision

import "testing"

func TestHasKeysForOtherServers(t *testing.T) {
	t.Parallel()
	inherits, ownKey, plain := Server{}, Server{Security: Security{Mode: PSK}}, Server{Security: Security{Mode: NoSec}}
	for _, c := range []struct {
		name    string
		servers []Server
		want    bool
	}{
		{"no list", nil, false},
		{"one server uses the device's key", []Server{inherits, plain}, false},
		{"two servers use the device's key", []Server{inherits, inherits}, true},
		{"a server has its own key", []Server{inherits, ownKey}, true},
	} {
		d := Device{Mode: PSK, PSKID: "meter", Servers: c.servers}
		if got := d.HasKeysForOtherServers(); got != c.want {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}
