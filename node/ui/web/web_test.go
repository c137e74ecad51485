package web

import "testing"

func TestViewsOfDevicesNameTheirColumns(t *testing.T) {
	for _, c := range [][3]string{
		{"devices", "q=kiel&after=x", "columns=default&q=kiel"}, {"devices", "columns=", "columns=default"},
		{"devices", "columns=fw", "columns=fw"}, {"map", "q=kiel", "q=kiel"},
	} {
		if got := ViewQuery(c[0], c[1]); got != c[2] {
			t.Errorf("%q: %s", c, got)
		}
	}
}
