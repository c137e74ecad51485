// Package firmwarework updates the firmware and software of one device, and keeps track of what is installed on it.
//
// # The firmware job
//
// A device has at most one job, which updates its firmware or a list of its components and packages. Package firmware
// decides each step of a job. [Work] runs the job as a kind of work: it stores the job, sends its requests, fetches its
// image from the node, and ties the job to the operation that it carries out. It knows the device's campaigns only
// through the interface [Campaigns].
//
// # What is installed
//
// A [Tracker] maintains the fragments c8y_Firmware, c8y_SoftwareList and c8y_Profile of the device's managed object,
// and the alarm for a package that an update has removed without replacing it.
//
// The fragments show what the device has reported most recently, no matter who asked for the values. A Tracker sends no
// requests, and has no state apart from what its [TrackerHost] stores.
package firmwarework
