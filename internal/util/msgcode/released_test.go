package msgcode

import (
	"maps"
	"testing"
)

// These texts are those of release 0.4.0. Never adapt them to a new wording.
var pinned = map[Code]string{
	AnswerUnknown:  "sent, answer unknown",
	DeviceSilent:   "The device has been silent since the installation began",
	LinesSucceeded: "Succeeded",
	PackageLost:    "The device lost the package before it was installed.",
	JobRestored:    "The server was restored from a backup.",
	MayHaveRun:     "The server was restored from a backup, and checks whether the update has run since.",
	MayRepeat: "Devices may have run the operation after the backup. If the campaign continues, a command runs on them a second time, " +
		"and a device that has got a newer version since is downgraded.",
	ChecksDevices: "When you resume, a device that shows signs of an update since the backup does not get the update again. " +
		"Below format level 5, only a device that has the campaign's version is left alone, so first exclude the others that were updated.",
	PausedByUser:  "has paused it",
	Differs:       ", and differs: ",
	InOtherGroups: ". The device also remains in ",
}

func TestReleasedTextsArePinned(t *testing.T) {
	if !maps.Equal(releasedTexts, pinned) {
		t.Errorf("the released texts are %q", releasedTexts)
	}
	for c := range pinned {
		if c.Text() == "" {
			t.Errorf("%s has no current text", c)
		}
	}
}

func TestTextOfAnswerUnknownIsAsDocumented(t *testing.T) {
	if got := AnswerUnknown.Text(); got != pinned[AnswerUnknown] {
		t.Errorf("API clients rely on this prefix, but it is now %q", got)
	}
}

func TestReleasedSentencesAreRecognized(t *testing.T) {
	for _, c := range []struct {
		of   func(Code, string) Code
		text string
		want Code
	}{
		{OfFailure, "sent, answer unknown; cancelled", AnswerUnknown},
		{OfFailure, "cancelled: sent, answer unknown", ""},
		{OfFailure, pinned[DeviceSilent] + " at noon.", DeviceSilent},
		{OfJobRestart, pinned[PackageLost], PackageLost},
		{OfJobRestart, pinned[JobRestored], JobRestored},
		{OfJobRestart, pinned[MayHaveRun], MayHaveRun},
		{OfCampaignPause, "Lunch. " + pinned[MayRepeat], MayRepeat},
		{OfCampaignPause, "Lunch. " + pinned[ChecksDevices], ChecksDevices},
		{OfCampaignPause, "Lunch.", ""},
		{OfSubscriptionPause, "acme/ann has paused it", PausedByUser},
		{OfSubscriptionPause, "410 Gone: ann has paused it", ""},
		{OfSubscriptionPause, "", ""},
		{OfImportedLine, "is already registered, and differs: PATH", Differs},
		{OfImportedLine, "changed: PATH. The device also remains in 1 other group", InOtherGroups},
	} {
		if got := c.of("", c.text); got != c.want || c.of("OTHER", c.text) != "OTHER" {
			t.Errorf("%q: got %q, want %q unless a code is stored", c.text, got, c.want)
		}
	}
}
