package firmware

import (
	"testing"
	"time"
)

// The device has made a session with smaller records in the middle of a push.
func TestBlocksShrinkToTheSession(t *testing.T) {
	for most, want := range map[int]int{0: 512, 1024: 512, 256: 256, 16: 16} {
		j := &Job{Stage: Push, Image: Image{Size: 4096}, step: WriteBlock, resolved: true, blockSize: 512, transfer: transfer{bytes: 1024}}
		r := j.Next(time.Unix(1, 0), &Device{HasObject: true, MaxBlock: most})
		if r.Step != WriteBlock || r.Block.Size() != want || r.Block.Offset() != 1024 {
			t.Errorf("within %d: %+v", most, r)
		}
	}
}
