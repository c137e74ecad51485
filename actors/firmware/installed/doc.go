// Package installed keeps track of the firmware, components and packages that are installed on one device. It maintains
// the fragments c8y_Firmware, c8y_SoftwareList and c8y_Profile of the device's managed object, and the alarm for a package
// that an update has removed without replacing it.
//
// The fragments show what the device has reported most recently, no matter who asked for the values. The package sends
// no requests, and has no state apart from what its Host stores.
package installed
