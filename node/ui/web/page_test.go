package web

import "testing"

func TestInner(t *testing.T) {
	for address, want := range map[string]string{
		"/ui/devices?q=a": "/ui/devices?q=a", "/ui/": "/ui/", "": "",
		"//evil.example/ui/": "", "https://evil.example/ui/": "",
		"/ui/../inventory": "", "/other": "", "/ui/\\evil": "", "javascript:alert(1)": "",
	} {
		if got := LocalAddress(address); got != want {
			t.Errorf("inner(%q) = %q, want %q", address, got, want)
		}
	}
}
