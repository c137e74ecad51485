// Package checkin tracks and predicts when a device checks in. Beats is the check-in history stored in
// the device's contact record. At derives from it the device's state at a given time, when that state
// began, and when the next check-in is expected.
//
// A check-in is the first message after the device has slept; further messages while it is awake do not
// count. Predictions are only estimates. A device that connects only when something happens has no
// regular pattern, and At reports it as irregular. All functions are pure, and take the current time as
// an argument.
package checkin
