package cli

import (
	"encoding/json"
	"reflect"
	"testing"

	"dormouse/codec/platform"
)

func TestListedAlarmHasTheFieldsOfTheWholeAlarm(t *testing.T) {
	text := []byte(`{"id":"7","time":"2026-01-31T12:00:00.000Z","severity":"MAJOR","status":"ACTIVE","count":3,
		"source":{"id":"9","name":"pump"},"type":"leak","text":"a \"wet\" floor","Text":"a fragment","more":{"id":"8"}}`)
	var whole platform.AlarmJSON
	var got listedAlarm
	for _, into := range []any{&whole, &got} {
		err := json.Unmarshal(text, into)
		if err != nil {
			t.Fatal(err)
		}
	}
	whole.Members = nil
	if !reflect.DeepEqual(got, listedAlarm(whole)) {
		t.Errorf("got %+v, want %+v", got, whole)
	}
}
