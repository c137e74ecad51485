package connector

import (
	"encoding/hex"
	"reflect"
	"testing"
)

func TestCountsOfLevelTwoAreGolden(t *testing.T) {
	job := &Job{Kind: Update, Form: CSV, State: Ended, Counts: [results]uint64{Duplicate: 5, Updated: 3}, Differing: 2}
	const golden = "01040103" + "0000" + "000000000000" + "00" + "09" + "00050000000000" + "03" + "02"
	record := job.Append(nil)
	if got := hex.EncodeToString(record); got != golden {
		t.Errorf("%s, want %s", got, golden)
	}
	if back, err := ParseJob(record); err != nil || !reflect.DeepEqual(back, job) {
		t.Errorf("%+v, %v", back, err)
	}
}
