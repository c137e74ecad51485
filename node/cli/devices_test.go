package cli

import (
	"strings"
	"testing"
)

// devices runs `dormouse devices`.
func (w *world) devices(status int, in string, args ...string) (out, told string) {
	w.Helper()
	var o, e strings.Builder
	got := Run("devices", args, System{strings.NewReader(in), &o, &e, func(name string) string {
		if name == APIVariable {
			return w.url
		}
		return ""
	}})
	if got != status {
		w.Fatalf("devices %q: status %d, want %d: %s%s", args, got, status, o.String(), e.String())
	}
	return o.String(), e.String()
}

func TestFindDevices(t *testing.T) {
	w := newWorld(t)
	w.devices(Done, "", "add", "meter")
	w.devices(Done, "", "add", "lamp")
	out, _ := w.devices(Done, "", "find", "lamp sort:-battery", "--columns", "type")
	if lines := strings.Split(out, "\n"); len(lines) != 3 || strings.Join(strings.Fields(lines[0]), " ") != "NAME ENDPOINT ID TYPE BATTERY %" || !strings.Contains(lines[1], "lamp") {
		t.Error(out)
	}
	for want, args := range map[string][]string{`did you mean "battery"`: {"find", "sort:batery"}, "is not a valid column": {"find", "--columns", "x"}, "devices find": {"list", "sort:battery"}} {
		if _, told := w.devices(Usage, "", args...); !strings.Contains(told, want) {
			t.Errorf("%q: %s", args, told)
		}
	}
}

func TestDevices(t *testing.T) {
	w := newWorld(t)
	w.devices(Done, "", "add", "plain", "name=Meter 1")
	w.devices(Done, " 00FF \n01\n", "add", "a/b", "--psk", "id", "bootstrapPskId=bs", "lwm2mServerUri=coaps://h")
	w.has("a/b", "00ff")
	if c, err := w.node.Credentials.Get(t.Context(), "a/b"); err != nil || c.Identity != "id" {
		t.Errorf("the identity is %q, %v", c.Identity, err)
	}
	if keys, _, err := w.node.Credentials.KnownBootstrapKeys([]byte("bs")); len(keys) != 1 || string(keys[0].Secret) != "\x01" {
		t.Errorf("the bootstrap keys are %v, %v", keys, err)
	}
	if _, told := w.devices(Usage, "", "add", "keyless", "--psk", "keyless"); !strings.Contains(told, "standard input does not contain a key for ") {
		t.Error(told)
	}
	out, _ := w.devices(Done, "", "add", "made", "--psk", "made", "--generate")
	if len(out) != 33 {
		t.Errorf("the generated key is %q", out)
	}
	w.has("made", strings.TrimSpace(out))
	w.devices(Done, "", "add", "by-bootstrap", "securityMode=PSK_GENERATED", "lwm2mServerUri=coaps://h")
	_, told := w.devices(Done, "", "suspend", "plain")
	if !strings.Contains(told, "plain is suspended, and can no longer connect") {
		t.Error(told)
	}
	out, _ = w.devices(Done, "", "list")
	for _, part := range []string{"ENDPOINT ", "plain ", "NO_SEC ", "suspended  \"Meter 1\"", "PSK_GENERATED"} {
		if !strings.Contains(out, part) {
			t.Errorf("%q is not in\n%s", part, out)
		}
	}
	w.devices(Done, "", "resume", "plain")
	if out, _ = w.devices(Done, "", "show", "a/b"); !strings.Contains(out, `endpointId: "a/b"`) || strings.Contains(out, "00ff") {
		t.Error(out)
	}
	w.devices(Done, "", "move", "plain", "lamps")
	w.devices(Done, "", "remove", "a/b")
	w.devices(Failed, "", "remove", "a/b")
	w.devices(Failed, "", "add", "plain")
	for _, args := range [][]string{
		{}, {"add"}, {"list", "x", "y"}, {"list", "--state", "x"}, {"list", "--silent", "x"}, {"move", "plain"}, {"add", "x", "typo=1"}, {"add", "x", "lwm2mPskKey=00"}, {"add", "x", "--psk", "y"},
	} {
		if _, told := w.devices(Usage, "", args...); !strings.Contains(told, "Usage:") {
			t.Errorf("%q: %s", args, told)
		}
	}
	if _, told := w.devices(Usage, "5ec2e7c0ffe", "add", "x", "--psk", "y"); strings.Contains(told, "5ec2e7") {
		t.Errorf("the key is told: %s", told)
	}
}
