package platform

import (
	"strings"
	"testing"
)

func TestMaskURL(t *testing.T) {
	for url, want := range map[string]string{
		"htps://u:SECRET@host:1/?t=SECRET":       "htps://********@host:1/?********",
		`http://u:SE%pw/C"R ET@host/x%zz#SECRET`: "http://********@host/x%zz#********",
		"http://host/?to=a@b&t=SECRET":           "http://********",
		"http://u:SECRET":                        "http://********",
		"u:SECRET@host?SECRET":                   "********@host?********",
		"htps://[::1]:80/a":                      "htps://[::1]:80/a",
		"a.bin":                                  "a.bin",
	} {
		if got := MaskURL(url); got != want {
			t.Errorf("%s becomes %s, want %s", url, got, want)
		}
	}
}

func TestLongPasswordOfFirmwareURLIsNotRepeated(t *testing.T) {
	err := FirmwareUpdate{URL: "http://" + strings.Repeat("SECRET", 20) + "@host/%zz"}.Check()
	if err == nil || !strings.HasSuffix(err.Error(), `found "http://********@host/%zz"`) {
		t.Errorf("got %v", err)
	}
}
