package owner

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/overload"
)

func TestSharesOfTime(t *testing.T) {
	for name, tc := range map[string]struct {
		passes         []WorkClass // the share of the first one's class is measured
		pressure       Pressure
		isTransferring bool
		lag            time.Duration
		least, most    int32 // percent of the time
	}{
		"alone":                   {passes: []WorkClass{UpkeepWork}, least: 19, most: 21},
		"five tasks":              {passes: make([]WorkClass, 5), least: 20, most: 26},
		"devices wait":            {passes: []WorkClass{UpkeepWork}, pressure: PressureWaiting, least: 9, most: 11},
		"overdue under load":      {passes: []WorkClass{UpkeepWork}, pressure: PressureOverloaded, lag: OverdueAfter, least: 49, most: 51},
		"packing beside the rest": {passes: []WorkClass{UpkeepWork, ScrubWork, BackupWork}, isTransferring: true, least: 19, most: 21},
		"backup":                  {passes: []WorkClass{BackupWork}, pressure: PressureOf(overload.PostponeReads - 1), least: 99, most: 100},
		"backup, devices wait":    {passes: []WorkClass{BackupWork}, pressure: PressureWaiting, least: 24, most: 26},
		"scrub":                   {passes: []WorkClass{ScrubWork}, least: 19, most: 21},
		"scrub beside packing":    {passes: []WorkClass{ScrubWork, UpkeepWork}, least: 4, most: 6},
		"scrub beside a backup":   {passes: []WorkClass{ScrubWork, BackupWork}, least: 4, most: 6},
		"scrub beside a transfer": {passes: []WorkClass{ScrubWork}, isTransferring: true, least: 4, most: 6},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
			defer cancel()
			pacer := Pacer{Pressure: func() Pressure { return tc.pressure }, IsTransferring: func() bool { return tc.isTransferring }}
			var steps [classes]atomic.Int32
			var all sync.WaitGroup
			for _, class := range tc.passes {
				p := &Pass{Pacer: &pacer, Class: class, Lag: func() time.Duration { return tc.lag }}
				all.Go(func() {
					_ = p.Run(ctx, func(ctx context.Context) error { // it ends with the context
						for Pause(ctx) == nil {
							<-time.After(10 * time.Millisecond)
							steps[class].Add(1)
						}
						return nil
					})
				})
			}
			all.Wait()
			if share := steps[tc.passes[0]].Load() / 10; share < tc.least || share > tc.most {
				t.Errorf("%s: it took %d %% of the time", name, share)
			}
		})
	}
}

func TestShardsAreSpreadOverTheInterval(t *testing.T) {
	for shard, minutes := range []time.Duration{59, 44, 29, 14} {
		if got := (Task{Every: time.Hour}).UntilNextPass(61*time.Minute, shard, 4); got != minutes*time.Minute {
			t.Errorf("shard %d is due in %v", shard, got)
		}
	}
}

const tolerableDelay = 40 * time.Millisecond

func TestExportsRestOnlyWhileDevicesAreLate(t *testing.T) {
	const steps = 5000
	for name, tc := range map[string]struct {
		delay, lasting time.Duration
		stepsPerPass   int
		least, most    time.Duration // in seconds
	}{
		"an idle node":        {0, time.Hour, steps, 5, 5},
		"devices are in time": {tolerableDelay, time.Hour, steps, 5, 5},
		"one long pass":       {2 * tolerableDelay, time.Hour, steps, 19, 20},
		"many short passes":   {2 * tolerableDelay, time.Hour, 1, 19, 20},
		"the delay ends":      {2 * tolerableDelay, 2 * time.Second, steps, 6, 7},
	} {
		synctest.Test(t, func(t *testing.T) {
			end := time.Now().Add(tc.lasting)
			pacer := Pacer{Pressure: func() Pressure { return PressureCalm }, Delay: func() (longest, tolerable time.Duration) {
				if time.Now().After(end) {
					return time.Millisecond, tolerableDelay
				}
				return tc.delay, tolerableDelay
			}}
			work := func(ctx context.Context) (err error) {
				for i := 0; i < tc.stepsPerPass && err == nil; i++ {
					<-time.After(time.Millisecond)
					err = Pause(ctx)
				}
				return err
			}
			began := time.Now()
			for range steps / tc.stepsPerPass {
				err := pacer.Run(t.Context(), ExportWork, work)
				if err != nil {
					t.Fatal(err)
				}
			}
			if took := time.Since(began); took < tc.least*time.Second || took > tc.most*time.Second {
				t.Errorf("%s: five seconds of work took %v, want %d to %d seconds", name, took, tc.least, tc.most)
			}
		})
	}
}
