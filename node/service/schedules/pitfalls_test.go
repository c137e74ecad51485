package schedules

import (
	"slices"
	"strings"
	"testing"
)

func TestCronPitfalls(t *testing.T) {
	for want, expressions := range map[string][]string{
		"": {
			"@daily", "* * * * *", "*/15 * * * *", "5/15 9-17 * * MON-FRI", "*/60 * * * *", "0 */24 * * *", "0 */3 * * *", "30 1/3 * * *",
			"0,45 * * * *", "0 9-17/3 * * *", "0-59 3 * * *", "0 3 1-31/2 * *", "0 3 1/1 * *", "0 3 1 */3 *", "0 3 1-31 */3 *", "0 3 * 6-8 *",
			"0 3 ? * MON", "0 3 1 * ?", "0 0 29 2 *", "0 3 31 1,3 *", "0 3 1,8,15,22,29 * *", "0 3 * * 7", "0 3 * * 1-7/2", "0 * * * MON",
			"* 8-17 * * *", "0 3 * */3 *", "0 3 31 * *",
		},
		"intervals of 90 minutes, because a step starts again in each hour, so */90 selects only 0.": {"*/90 * * * *"},
		"write 0,45 instead":       {"*/45 * * * *"},
		"write 1,11,21,31 instead": {"0 3 */10 * *"},
		"a step starts again": {
			"0 */48 * * *", "0 */5 * * *", "0/7 * * * *", "30/15 * * * *", "0-59/90 * * * *", "0 9-17/12 * * *", "0 3 */2 * *", "0 3 */31 * *",
			"0 3 1 */5 *", "0 3 1 */24 *", "0 3 * * */2", "0 3 * * MON/2", "0 3 * * */14", "7,*/45 * * * *",
		},
		"not only when both match": {"0 3 1-7 * MON", "0 3 */2 * MON", "0 3 13 * 5", "0 3 1-31 * MON", "0 3 1 * 1-7"},
		"Quartz":                   {"0 3 ? * 2", "0 3 ? * 7"},
		"selects every hour":       {"0 *-5 * * *", "0 5,* * * *"},
	} {
		for _, expression := range expressions {
			planOf(t, expression, "UTC") // a stored schedule must stay valid
			if got := cronPitfall(expression); (got == "") != (want == "") || !strings.Contains(got, want) {
				t.Errorf("%s: %q, want %q", expression, got, want)
			}
		}
	}
}

func TestSundayEndsTheWeekToo(t *testing.T) {
	for days, want := range map[string][]int{
		"7": {0}, "7-7": {0}, "SUN-SUN": {0}, "3,7": {0, 3}, "5-7": {0, 5, 6}, "sat-sun": {0, 6}, "7-2": {0, 1, 2},
		"0-7": {0, 1, 2, 3, 4, 5, 6}, "1-7/2": {0, 1, 3, 5}, "2-7/2": {2, 4, 6}, "8": nil, "5-8": nil, "5-1": nil,
	} {
		got := weekdayField.values(strings.Fields(withSundayAsZero("0 3 * * " + days))[4])
		if !slices.Equal(got, want) {
			t.Errorf("%s selects the days %v, want %v", days, got, want)
		}
	}
}
