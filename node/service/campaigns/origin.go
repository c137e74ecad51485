package campaigns

import (
	"fmt"
	"strings"
)

// RunNotePrefix precedes the name of the schedule in the note of a run.
const RunNotePrefix = "Schedule "

// Origin names the schedule, campaign or plain bulk operation that creates the operations with a bulk operation's ID. The
// result is part of a sentence, such as `the schedule "nightly"`.
func (s *Service) Origin(id int64) (string, error) {
	j, err := s.readShown(id)
	if err != nil {
		return "", err
	}
	schedule, hasName := strings.CutPrefix(j.Note, RunNotePrefix)
	switch {
	case j.Run.Schedule != 0 && hasName:
		return fmt.Sprintf("the schedule %q", schedule), nil
	case j.Campaign == nil:
		return fmt.Sprint("the bulk operation ", id), nil
	}
	name := s.Campaigns().show(j).Name
	if name == "" {
		return fmt.Sprint("the campaign ", id), nil
	}
	return fmt.Sprintf("the campaign %q", name), nil
}
