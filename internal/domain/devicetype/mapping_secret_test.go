package devicetype

import "testing"

func TestBlankAlarmText(t *testing.T) {
	for _, c := range [][3]string{
		{"/11/0/6", `The value "a\" of /11/0/6" of /11/0/6 is not a number.`, `The value "********" of /11/0/6 is not a number.`},
		{"/11/0/6", `The value "a\" of /11/0/6" of /11/0/6 is no number.`, `The value "********" of /11/0/6 is no number.`},
		{"/11/0/6", `The value "a\" of /11/0/6" of Secret is not a number.`, `The value "********" of Secret is not a number.`},
		{"/11/0/1", `The value "apn" of /11/0/1 is not a number.`, `The value "apn" of /11/0/1 is not a number.`},
	} {
		if got := BlankAlarmText(MappingFailed+c[0], c[1], nil); got != c[2] {
			t.Errorf("%s is shown as %s", c[1], got)
		}
	}
}
