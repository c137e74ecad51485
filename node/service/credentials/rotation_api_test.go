package credentials

import (
	"testing"

	"dormouse/actors/keyring"
)

func TestDescribeSaysWhatABootstrapKeyWaitsFor(t *testing.T) {
	r := keyring.Ring{Bootstrap: keyring.Account{Progress: keyring.Waiting, Older: make([]keyring.Key, 1)}}
	for _, c := range []struct {
		awaitsBackup, wasAsked bool
		want                   string
	}{
		{true, false, BackupRemark},
		{false, false, requestRemark},
		{false, true, keyring.StateWaiting.Text()},
	} {
		r.Delivery.HasBegun = c.wasAsked
		got := DescribeRotation(r, c.awaitsBackup).Text
		if got != c.want {
			t.Errorf("the text is %q, want %q", got, c.want)
		}
	}
}
