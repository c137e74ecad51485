// Package releases checks that the data that users have stored with any release still opens whole.
//
// [Store] fills a running release with data of every kind, and [Data.Record] notes what the release returns for it.
// [Data.Compare] and [Data.Resume] then check that another program returns the same facts, and that sessions and waiting
// work continue. The rolling upgrade in package app uses these steps with the real program of the last release.
//
// The tests of this package use them with fixtures. The folder testdata has one archive for each release, which that
// release's own program has written:
//
//	single/         the data directory of a single node that was stopped with SIGTERM
//	single.json     the [Data] of that node
//	cluster/        the data directories of three nodes that were killed with SIGKILL, and their seal key
//	cluster.json    the [Data] of that cluster
//	backup/         a backup of that cluster, made shortly before its last writes
//	backup.json     the [Data] of that backup
//	*-archive/      from format level 8 on, the Parquet archives of the single node and of the cluster
//
// One more archive has the data of an upgrade that was never finalized. Release 0.7.0 has run at format level 7 on the
// single node and the cluster of release 0.6.0, and has stored records that only such an upgrade has.
//
// Each test runs in a network namespace of its own, because the data contains the loopback addresses of nodes, devices
// and webhooks. It sets the program's clock to the time of the fixture, so the result does not depend on today's date.
//
// `make fixture` writes the archive of the last release in .ci/releases. An archive never changes afterwards.
package releases
