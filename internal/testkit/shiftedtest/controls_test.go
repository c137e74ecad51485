package shiftedtest

import (
	"fmt"
	"os/exec"
	"testing"
	"time"
)

func TestOnlyTheWallClockJumps(t *testing.T) {
	controls, command := NewControls(t), exec.CommandContext(t.Context(), build(t, "./internal/testkit/shiftedtest/testdata/year"))
	input, err := command.StdinPipe()
	check(t, err)
	output, err := command.StdoutPipe()
	check(t, err)
	check(t, controls.Start(command))
	for _, want := range []int{2040, 2010} {
		controls.SetTime(time.Date(want, time.June, 1, 0, 0, 0, 0, time.UTC))
		fmt.Fprintln(input)
		var year, days int
		if _, err := fmt.Fscanln(output, &year, &days); err != nil || year != want || controls.Now().Year() != want || days != 0 {
			t.Errorf("the year %d after %d days (%v), want %d after 0", year, days, err, want)
		}
	}
	check(t, input.Close())
	check(t, command.Wait())
}
