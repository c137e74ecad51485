package schedules

import "testing"

func TestRecurrences(t *testing.T) {
	for expression, want := range map[string]string{
		"30 2 * * *":       "every day at 02:30",
		"05 02 ? * *":      "every day at 02:05",
		"0 3 * * MON":      "every Monday at 03:00",
		"0 3 * * 7":        "every Sunday at 03:00",
		"0 18 * * MON-FRI": "Monday to Friday at 18:00",
		"0 0 28 * *":       "on day 28 of every month at 00:00",
		"0 0 31 * *":       "",
		"0 0 1 1 *":        "",
		"0 3 1 * MON":      "",
		"0 3 * * 1,3":      "",
		"0 */6 * * *":      "",
		"*/90 3 * * *":     "",
		"@daily":           "",
		"a b c d e":        "",
	} {
		r, isFound := RecurrenceOf(expression)
		if isFound != (want != "") || isFound && r.String() != want {
			t.Errorf("%q is %q (%t), want %q", expression, r, isFound, want)
		}
		if again, _ := RecurrenceOf(r.Cron()); isFound && again != r {
			t.Errorf("%q is written as %q, which means %q", expression, r.Cron(), again)
		}
	}
}
