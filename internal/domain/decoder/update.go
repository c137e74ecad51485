package decoder

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"dormouse/codec/series"
)

// AlarmUpdate is a decoder's instruction to change the status of the device's open alarm of the given
// type. It has no effect if there is no such alarm.
type AlarmUpdate struct {
	Type   string
	Status series.Status // Acknowledged or Cleared
}

// parseAlarmUpdates parses the alarmTypesToUpdate field of Cumulocity IoT's DecoderResult, such as
// {"CLEARED":["leak"]}. Entries for ACTIVE are ignored, because Cumulocity IoT changes only alarms that
// are already active.
func parseAlarmUpdates(raw json.RawMessage) (updates []AlarmUpdate, err error) {
	var list []json.RawMessage // Cumulocity IoT's manual shows a list here, so an empty list is accepted
	if len(raw) == 0 || json.Unmarshal(raw, &list) == nil && len(list) == 0 {
		return nil, nil
	}
	var types map[string][]string
	if json.Unmarshal(raw, &types) != nil {
		return nil, errors.New(`must be an object such as {"CLEARED":["leak"]}`)
	}
	for _, name := range slices.Sorted(maps.Keys(types)) {
		status, ok := series.ParseStatus(strings.ToUpper(name))
		if !ok {
			return nil, fmt.Errorf("%.40q is not an alarm status; use, for example, CLEARED or ACKNOWLEDGED", name)
		}
		for _, alarmType := range types[name] {
			if status != series.Active {
				updates = append(updates, AlarmUpdate{alarmType, status})
			}
		}
	}
	return updates, nil
}
