package firmware

import (
	"testing"
	"time"
)

func TestSplitTextRecoversValues(t *testing.T) {
	success := func(before, now, wanted string) string {
		j := Job{versionBefore: before, versionNow: now}
		j.Package.Version = wanted
		return j.successText(nil)
	}
	for text, want := range map[string]string{
		success("1", "2", "2"):    "Installed. The device [ran] 2.",
		success("1", "runs", "2"): "Installed. The device [reported] version runs, but the package has version 2.",
		success("1", "1", "2"): "Installed, according to the device. However, it still [reported] version 1, " +
			"and the package has version 2.",
		"The device reports success, but still runs still runs.":                          "The device [reported] success, but still [ran] still runs.",
		"Installed, says the device. It still reports version 2.":                         "Installed, says the device. It still [reported] version 2.",
		"Oops: The device runs hot":                                                       "Oops: The device runs hot",
		"The device has no fwUpdateURL.":                                                  "The device has no [fwUpdateURL].",
		"Failed: command: no such line":                                                   "Failed: no such line",
		"Silent since " + formatTime(time.Date(2026, 3, 1, 13, 30, 0, 0, time.UTC)) + ".": "Silent since [1:30PM].",
	} {
		got := ""
		for _, part := range SplitText(text) {
			switch {
			case !part.Time.IsZero():
				got += "[" + part.Time.Format(time.Kitchen) + "]"
			case part.Past != "" || part.Setting != "":
				got += "[" + part.Past + part.Setting + "]"
			default:
				got += part.Text
			}
		}
		if got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}
