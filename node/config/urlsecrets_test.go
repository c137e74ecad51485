package config

import (
	"strings"
	"testing"
)

func TestErrorsRepeatNoSecretOfAURL(t *testing.T) {
	for _, setting := range []string{"oidc-issuer", "firmware-url", "public-url"} {
		for _, url := range []string{"htps://u:SECRET@host/?t=SECRET", "https://u:SECRET%pw@host", "https://u:SECRET,SECRET%@host"} {
			_, err := Load(sources("--"+setting+"="+url, "", ""))
			if err == nil || !strings.Contains(err.Error(), "URL") || strings.Contains(err.Error(), "SECRET") {
				t.Errorf("--%s=%s: %v", setting, url, err)
			}
		}
	}
}
