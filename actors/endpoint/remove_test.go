package endpoint

import (
	"slices"
	"testing"

	"dormouse/codec/wire"
)

// TestEveryClassIsThoughtOf: a class of records that is new is one of the device's, which
// go with it, or it is none.
func TestEveryClassIsThoughtOf(t *testing.T) {
	others := map[wire.Class]string{
		wire.ClassOperation: "by their IDs", wire.ClassOwned: "with what they lead to", wire.ClassTimer: "finds nothing, and goes then",
		wire.ClassActive: "with the operations", wire.ClassByDevice: "with the operations",
		wire.ClassAddress: "a signpost", wire.ClassCID: "a signpost", wire.ClassSecure: "a signpost",
		wire.ClassClaim: "settled by who asked", wire.ClassName: "settled by who asked",
		wire.ClassObject: "of no device", wire.ClassBinary: "of no device", wire.ClassBytes: "of no device",
		wire.ClassJob: "of the connector device", wire.ClassPiece: "of the connector device",
		wire.ClassImage: "of no device", wire.ClassBulk: "goes with its bulk operation", wire.ClassSideSessions: "closed with the main session",
		wire.ClassSecret: "deleted when the session is closed", wire.ClassResumption: "deleted when the connection is closed",
		wire.ClassOnce: "ends by itself", wire.ClassMeta: "of the shard", wire.ClassJournal: "of the shard",
		wire.ClassMeasurement: "goes by its age", wire.ClassChunk: "goes by its age", wire.ClassReport: "goes by its age", wire.ClassFile: "goes with its event",
		wire.ClassFirmware:   "where the contact says that there is a job",
		wire.ClassDesired:    "where the contact says that there is a profile",
		wire.ClassRuleState:  "where the contact says that rules remember something",
		wire.ClassHandshakes: "deleted after the session has ended",
		wire.ClassTimeline:   "the shell deletes the entries of deleted records", wire.ClassOperationIndex: "a sweep deletes the entries of deleted operations",
		wire.ClassDiary:      "deleted through the shard",
		wire.ClassCutoff:     "outlives the device",
		wire.ClassRetraction: "of the shard",
		wire.ClassDeletion:   "outlives the device",
		wire.ClassWake:       "a sweep deletes it, so that the limit of calls outlives the device",
		wire.ClassCampaigns:  "where the device leaves its campaigns",
		wire.ClassGateway:    "where the contact says that it is a gateway",
		wire.ClassFields:     "where the device has decoded fields", wire.ClassPayload: "with the fields",
		wire.ClassDecoding: "by the shard's count of them",
		wire.ClassShape:    "of the tenant's history", wire.ClassAlarm: "of the tenant's history",
		wire.ClassChange: "of the tenant's log", wire.ClassReader: "of the tenant's log", wire.ClassDeadLetter: "of a subscription", wire.ClassRealtime: "of a user",
		wire.ClassTenant: "of the system group", wire.ClassUser: "of the system group", wire.ClassToken: "of the system group",
		wire.ClassLock: "of the system group", wire.ClassAudit: "of the system group", wire.ClassDefinition: "of the system group",
	}
	for _, class := range wire.StateClasses {
		of := slices.Contains(ownClasses, class) || slices.Contains(manyClasses, class)
		if _, other := others[class]; of == other {
			t.Errorf("class %c: does Remove delete it?", class)
		}
	}
}
