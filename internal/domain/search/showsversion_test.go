package search

import "testing"

func TestShowsVersion(t *testing.T) {
	for _, c := range []struct {
		version       string
		shown, others []string
	}{
		{
			"2.0",
			[]string{"2.0", "V2.0", "meter-2.0", "meter v2.0", "mfw_nrf9160_2.0", "2.0+7", "v2.0-prod", "2.0.0+0", "2.0 (build 7)"},
			[]string{"", "12.0", "1.2.0", "2.0.1", "2.0.0.1", "2.01", "2.0b", "2.0-rc1", "2.0rc1", "2.0.beta2", "2.0.0-rc1", "2.0 beta", "1.0 (loader 2.0)", "recovery"},
		},
		{"4.0.0", []string{"4", "v4", "4.0", "meter-4.0+7", "4.0.0.0"}, []string{"40", "4.0.1", "4.0-rc1", "4.0.0.1", "board 4"}},
		{"4.0.1", []string{"4.0.1.0"}, []string{"4", "4.0", "4.0.0", "4.1"}},
		{"4.10.0", []string{"4.10"}, []string{"4.1", "4.100"}},
		{"4.0.0-rc1", []string{"4.0-rc1"}, []string{"4.0"}},
		{"v2.0", []string{"2.0", "v2.0"}, []string{"v1.0"}},
		{"2.0-rc1", []string{"2.0-RC1", "meter-2.0-rc1"}, []string{"2.0", "2.0-rc10"}},
		{"1.0.0+6", []string{"1.0.0+6"}, []string{"1.0.0+5", "1.0.0+60", "1.0.0"}},
		{"e4f5a6b", []string{"e4f5a6b", "main e4f5a6b"}, []string{"a1b2c3d", "e4f5a6b0"}},
		{"", nil, []string{"", "1.0"}},
	} {
		for _, reported := range c.shown {
			if !ShowsVersion(reported, c.version) {
				t.Errorf("%q does not show %q", reported, c.version)
			}
		}
		for _, reported := range c.others {
			if ShowsVersion(reported, c.version) {
				t.Errorf("%q shows %q", reported, c.version)
			}
		}
	}
}
