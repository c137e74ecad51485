package ui

import (
	"strings"
	"testing"

	"dormouse/node/ui/web/manual"
)

func TestEveryPageHasHelp(t *testing.T) {
	for _, pattern := range Patterns() {
		if allPages().HelpTopic(pattern) == "" {
			t.Errorf("the page %s has no part of the manual: add a row to helpTopics", pattern)
		}
	}
	for pattern, topic := range helpTopics {
		name, anchor, _ := strings.Cut(topic, "#")
		if page := manual.Find(name); page == nil || anchor != "" && !strings.Contains(page.HTML, ` id="`+anchor+`"`) {
			t.Errorf("the page %s links to %s, which the manual lacks", pattern, topic)
		}
	}
}
