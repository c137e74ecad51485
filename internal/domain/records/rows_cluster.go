package records

import "dormouse/codec/wire"

// shardRows are the records that each shard keeps about itself.
var shardRows = []Row{
	metaRow("periods of service", "served", onlyOne, custom.by("lost period")),
	metaRow("diaries of shards", "diary", onlyOne, custom.in(inBackup)),
	metaRow("progress of packing", "series", onlyOne, keep),
	metaRow("marks of adopted shapes", "shapes adopted", onlyOne, keep),
	metaRow("progress of maintenance", "maintenance ", Bound{ByLimit, "one record per task"}, keep),
	metaRow("marks of backups in shards", "backed up ", byBackups, keep),
	metaRow("seal checks of the first release", "seal", onlyOne, keep),
	{
		Name: "journal for backups", Class: wire.ClassJournal, Key: Other,
		On:    ofHint.except(On{Move: expire, Erase: expire, Restore: drop.in(inBackup)}), // a backup does not have it
		Quota: Uncounted, Label: Bookkeeping, Bound: Bound{ByAge, "replaced by each backup, and deleted 100 days after the last one"},
	},
}

// clusterRows are the records that the system group keeps about the cluster.
var clusterRows = []Row{
	// A restored cluster has other nodes.
	systemRow("members", "n", Bound{ByUser, "one record per node"}, drop.by("members")),
	systemRow("topology", "topology", onlyOne, drop),
	systemRow("outages of members", "outages", onlyOne, drop),
	systemRow("last rebuilt member", "rebuild", onlyOne, drop),
	systemRow("differing replicas", "differing", onlyOne, drop),

	systemRow("format level", "format", onlyOne, custom.in(inBackup)),
	systemRow("rise of the format level", "rise", onlyOne, keep),
	systemRow("announced time", "clock", onlyOne, keep),
	systemRow("default expiry of operations", "operations expire", onlyOne, keep),
	systemRow("submitted forms", "forms ", Bound{ByLimit, "256 records"}, keep),
	systemRow("time of the last backup", "backup", onlyOne, custom.in(inBackup)),
	systemRow("beginning of the last backup", "backup began", onlyOne, keep),
	systemRow("destinations of backups", "backup destinations", onlyOne, drop.in(inBackup)),
	systemRow("marks of backups", "backup/", byBackups, keep),
	systemRow("time of the restore", "restored at", onlyOne, custom.in(inBackup)),
}

var byBackups = Bound{ByUser, "one small record for each backup ever taken"}

// metaRow returns the row of a kind in wire.ClassMeta that belongs to no device or tenant.
func metaRow(name, kind string, bound Bound, restore Action) Row {
	return Row{
		Name: name, Class: wire.ClassMeta, Kind: kind, Key: Other,
		On: ofNobody.except(On{Restore: restore}), Quota: Uncounted, Label: Bookkeeping, Bound: bound,
	}
}

// systemRow is metaRow for the system group.
func systemRow(name, kind string, bound Bound, restore Action) Row {
	r := metaRow(name, kind, bound, restore)
	r.InSystem = true
	return r
}
