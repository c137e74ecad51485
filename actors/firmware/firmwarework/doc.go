// Package firmwarework updates the firmware and software of one device.
//
// A device has at most one job, which updates its firmware or a list of its components and packages. Package firmware
// decides each step of a job. [Work] runs the job as a kind of work: it stores the job, sends its requests, fetches its
// image from the node, and ties the job to the operation that it carries out. It knows the device's campaigns only
// through the interface [Campaigns].
package firmwarework
