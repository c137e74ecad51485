// Package lifecycletest checks that every life cycle does with every record what the table of package records declares.
//
// The test populates one node through its API and with simulated devices. Three parties run the same fixtures: the
// subject, a neighbour in the same tenant and the same shards, and a stranger in another tenant. Each life cycle then
// runs on a copy of that data and on a simulated clock, and the test compares the decrypted records before and after it.
// Finally, it repeats each life cycle once for each row with that row's action disabled, and requires a failure.
//
// The background work of some services is stalled, so that the life cycles also meet work that is in progress, and no
// sweep hides what they have left behind. The sweeps run afterwards, when the test checks that records expire.
//
// Every text that a fixture chooses is a marker, such as "secret-subject-firmware". The markers show that a move and an
// erasure leak nothing, neither in a record nor in a response of the API.
//
// # Adding a record
//
// Add a file fixture_NAME_test.go that calls addFixture, and write the record there as a user or a device would. For
// each life cycle in which the row's action is Custom, also call expect, and say what becomes of the record. The test
// names whatever is missing.
//
// To run one life cycle without its disabled rows:
//
//	go test ./node/test/lifecycletest -run 'TestLifeCycles/Move/declared'
package lifecycletest
