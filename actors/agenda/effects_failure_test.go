package agenda

import (
	"errors"
	"testing"
)

func TestAbortFailsTheEvent(t *testing.T) {
	damaged, disk := errors.New("damaged"), errors.New("disk")
	for name, c := range map[string]struct {
		fail, abort, want  error
		isCutShort, isLoud bool
	}{
		"no error":                 {},
		"an ordinary failure":      {fail: disk, want: disk},
		"a damaged record":         {abort: damaged, want: damaged, isCutShort: true, isLoud: true},
		"after an error of a read": {fail: disk, abort: damaged, want: disk, isCutShort: true},
	} {
		var fx Effects
		isCutShort := RunHandler(&fx, func() {
			fx.Fail(c.fail)
			Abort(c.abort)
		})
		if isCutShort != c.isCutShort || !errors.Is(fx.Failed, c.want) || IsAborted(&fx) != c.isLoud {
			t.Errorf("%s: cut short %v, failed with %v, IsAborted %v", name, isCutShort, fx.Failed, IsAborted(&fx))
		}
	}
}

func TestOtherPanicsPassThroughRun(t *testing.T) {
	defer func() {
		if r := recover(); r != "bug" {
			t.Errorf("recovered %v", r)
		}
	}()
	RunHandler(new(Effects), func() { panic("bug") })
}
