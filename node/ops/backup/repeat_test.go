package backup

import (
	"testing"

	"dormouse/actors/command"
)

func TestARestoreRepeatsNoCommandThatCouldUndoALaterChange(t *testing.T) {
	for text, mayRepeat := range map[string]bool{
		"read /3/0":                           true,
		"discover /3":                         true,
		"observe /3303/0/5700":                true,
		"write /3308/0/5900 90":               false,
		"cwrite /1/0/1 60 /3308/0/5900 90":    false,
		"writeattr /3303/0/5700 pmax=60":      false,
		"cancelobservation /3303/0/5700":      false,
		`create /3303 {"id":1,"5750":"hall"}`: false,
		"delete /3303/1":                      false,
	} {
		must(command.Parse(text))
		if got := mayRepeatCommand(text, 0); got != mayRepeat {
			t.Errorf("%q may be repeated: %t", text, got)
		}
	}
}
