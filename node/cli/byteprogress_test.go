package cli

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestByteProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		show := func(terminal bool, seconds, total int64) string {
			var out strings.Builder
			p := System{Err: escaper{&out}}.showProgress("Restoring")
			p.terminal = terminal
			for second := range seconds + 1 {
				p.update(second*1e6, total)
				<-time.After(time.Second)
			}
			p.end()
			return out.String()
		}
		for got, want := range map[string]string{
			show(false, 1, 10e6):  "",
			show(false, 9, 10e6):  "Restoring: 2.0 MB of 10 MB done (20%), about 8 s left.\nRestoring: 6.0 MB of 10 MB done (60%), about 4 s left.\n",
			show(false, 2, 600e6): "Restoring: 2.0 MB of 600 MB done (0%), about 10 min left.\n",
			show(false, 2, 4e9):   "Restoring: 2.0 MB of 4.0 GB done (0%), about 67 min left.\n",
			show(false, 2, 1e6):   "Restoring: 2.0 MB of 2.0 MB done (100%).\n",
			show(true, 1, 0):      "\rRestoring: 1.0 MB done.\r                       \r",
		} {
			if got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		}
		if lines := strings.Count(show(false, 3600, 4e9), "\n"); lines != 18 {
			t.Errorf("an hour takes %d lines", lines)
		}
	})
}
