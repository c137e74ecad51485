// Package devicechange changes all devices of a selection with one request: it deletes, moves, erases, suspends or resumes
// them, sets or ends their desired state, or changes their groups.
//
// Each kind of change is one [Change] in [All]. The route of the API, the flags of the command and the form of the page are
// derived from that declaration.
//
// [Change.Plan] reads the selected devices, and changes nothing. [Job.Apply] then does for each device of that plan what the
// request for one device does. Nothing is stored about a job. A plan leaves out the devices that need no change, so
// repeating an interrupted request completes it.
package devicechange
