package devices

import (
	"slices"
	"testing"
	"time"

	"dormouse/codec/platform"
)

func TestEachKindOfTimelineEntryHasItsOwnIcon(t *testing.T) {
	kinds := map[string]string{}
	for _, kind := range platform.TimelineKinds {
		icon := timelineLooks[kind].Icon
		if icon == "" || kinds[icon] != "" {
			t.Errorf("%s has the icon %q, like %q", kind, icon, kinds[icon])
		}
		kinds[icon] = kind
	}
	for _, topic := range platform.TimelineTopics {
		if timelineLooks[topic].Icon == "" || slices.Contains(platform.TimelineKinds, topic) {
			t.Errorf("the topic %s has no look of its own", topic)
		}
	}
}

func TestASuspensionIsLeftOutOnlyIfChangesShowIt(t *testing.T) {
	at := func(minute int) platform.Timestamp {
		return platform.Stamp(time.Date(2027, 1, 5, 9, minute, 0, 0, time.UTC))
	}
	change := func(topic string, minute int) platform.TimelineEntry {
		return platform.TimelineEntry{Kind: platform.TimelineChange, Topic: topic, Time: at(minute)}
	}
	twice := platform.TimelineEntry{Kind: platform.TimelineSuspension, Topic: platform.TopicSuspended, Time: at(10), Until: at(20), Count: 2}
	for name, c := range map[string]struct {
		second platform.TimelineEntry
		want   bool
	}{
		"both have a change":        {change(platform.TopicSuspended, 20), true},
		"the other is a resumption": {change(platform.TopicResumed, 20), false},
		"the other is later":        {change(platform.TopicSuspended, 30), false},
	} {
		all := []platform.TimelineEntry{twice, change(platform.TopicSuspended, 10), c.second}
		if isShownAsChanges(&twice, all) != c.want || isShownAsChanges(&c.second, all) {
			t.Errorf("%s: the wrong entries are left out", name)
		}
	}
}

func TestTimelineTextsHaveReadableNames(t *testing.T) {
	alarm := func(alarmType string) platform.TimelineEntry {
		return platform.TimelineEntry{Text: "The alarm " + alarmType + " was raised.", Type: alarmType, Offset: len("The alarm ")}
	}
	for want, e := range map[string]platform.TimelineEntry{
		"The alarm of the rule “leak” was raised.": alarm("dormouse_Rule_leak"),
		"The alarm “Send rejected” was raised.":    alarm("c8y_LWM2MSendRejected"),
		"The server rejected the device 3 times. No device has this PSK identity. Check it for typos, or add the device.": {
			Kind: platform.TimelineRejection, Cause: "unknown_identity", Count: 3,
		},
		"ann changed it (Position, Number for waking).": {
			Text: "ann changed it (c8y_Position, wakeNumber).", Fields: "c8y_Position, wakeNumber", Offset: len("ann changed it ("),
		},
	} {
		if got := timelineText(&e); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
