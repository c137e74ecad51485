// Package firmwarework runs the firmware job of one device, as a kind of work. A device has at most one job, which
// updates its firmware or a list of its components and packages.
//
// Package firmware decides each step of a job. This package stores the job, sends its requests, fetches its image from
// the node, and ties the job to the operation that it carries out. It knows the device's campaigns only through the
// interface Campaigns.
//
// The code in installed*.go keeps track of the firmware, components and packages that are installed on one device. It maintains
// the fragments c8y_Firmware, c8y_SoftwareList and c8y_Profile of the device's managed object, and the alarm for a package
// that an update has removed without replacing it.
//
// The fragments show what the device has reported most recently, no matter who asked for the values. The package sends
// no requests, and has no state apart from what its Host stores.
package firmwarework
