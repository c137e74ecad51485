// Package devicechange changes all devices of a selection with one request: it deletes, moves, erases, suspends or resumes
// them, sets or ends their desired state, or changes their groups.
//
// Each kind of change is one [Change] in [All]. The route of the API, the flags of the command and the form of the page are
// derived from that declaration.
//
// [Change.Plan] reads the selected devices, and changes nothing. [Job.Apply] then does for each device of that plan what the
// request for one device does. Nothing is stored about a job. A plan leaves out the devices that need no change, so
// repeating an interrupted request completes it.
//
// A device and the audit log are in different shards, so the entry for a change can be lost in a crash. A job therefore
// commits entries with the activity [Requested], which name the devices of a part, before it changes any of them.
package devicechange
