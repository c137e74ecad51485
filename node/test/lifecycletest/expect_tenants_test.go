package lifecycletest

import (
	"slices"

	"dormouse/internal/domain/diary"
	"dormouse/internal/domain/records"
	"dormouse/internal/domain/retraction"
)

var _ = []bool{
	// The last revision of all definitions stays.
	expect("definitions", records.RemoveTenant, split(func(_ change, r record) bool { return r.tenant != "" }, isDropped, losesNone)),
	expect("retractions", records.RemoveTenant, losesNone, gains(string([]byte{1, byte(retraction.TenantEnd), byte(len(homeTenant))})+homeTenant)),

	expect("definitions", records.Restore, isRewritten, gains(`"restore"`)),
	expect("readers of changes", records.Restore, isKept),
	// The new log of each reader has nothing but the note of a gap.
	expect("changes", records.Restore, each("having no change", func(r record) bool { return len(r.value) < 20 })),
	expect("realtime sessions", records.Restore, isRewritten),
	expect("periods of service", records.Restore, losesNone),
	expect("diaries of shards", records.Restore, each("noting the lost period", func(r record) bool {
		d, err := diary.ParseShard([]byte(r.value))
		return err == nil && slices.ContainsFunc(d.Periods, func(p diary.Period) bool { return p.Kind == diary.Restored })
	})),
	expect("format level", records.Restore, isKept),
	expect("time of the last backup", records.Restore, each("being a time", func(r record) bool { return len(r.value) > 1 })),
	expect("time of the restore", records.Restore, isRewritten),

	// Nothing returns to these logs from the backup, but they note the recovery itself.
	expect("audit entries", records.Recover, keepsOldOnes),
	expect("changes", records.Recover, keepsOldOnes),
	expect("journal for backups", records.Recover, keepsOldOnes),
}
