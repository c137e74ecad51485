package backup

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
)

func TestPausedDefinitionsAreCountedInFieldsOfTheirOwn(t *testing.T) {
	counts := Restored{Sessions: 1, DefinitionsPaused: map[string]int{"schedulesPaused": 2, "reportsPaused": 3}}
	text := must(json.Marshal(counts))
	var read Restored
	err := json.Unmarshal(text, &read)
	if err != nil || !strings.HasSuffix(string(text), `0,"reportsPaused":3,"schedulesPaused":2}`) || !reflect.DeepEqual(read, counts) {
		t.Errorf("%s is read as %+v: %v", text, read, err)
	}
}
