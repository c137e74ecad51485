package ui

import "testing"

func TestEveryOutcomeBelongsToAnAction(t *testing.T) {
	for pattern, messages := range outcomes {
		for action := range messages {
			if allPages().Pages[pattern].Actions[action] == nil {
				t.Errorf("the page %s has no action %q", pattern, action)
			}
		}
	}
}
