package cmdtree

import (
	"strings"
	"testing"
)

func TestHideURLSecrets(t *testing.T) {
	for message, want := range map[string]string{
		`"htps://u:SECRET@host:1/?t=SECRET" is wrong`:    `"htps://********@host:1/?********" is wrong`,
		`found "http://u:SE%pw/C\"RET@host/x%zz#SECRET"`: `found "http://********@host/x%zz#********"`,
		`found "http://host/?to=a@b&t=SECRET"`:           `found "http://********"`,
		`found "http://u:SECR"`:                          `found "http://********"`,
		`found "http://` + strings.Repeat("S", 53) + `"`: `found "http://********"`,
		`"u:SECRET@host?SECRET" is not a URL`:            `"********@host?********" is not a URL`,
		`"htps://[::1]:80/a" is not a URL`:               `"htps://[::1]:80/a" is not a URL`,
		`there is no user "ann@example.com"`:             `there is no user "ann@example.com"`,
	} {
		if got := HideURLSecrets(message); got != want {
			t.Errorf("%s becomes %s, want %s", message, got, want)
		}
	}
}
