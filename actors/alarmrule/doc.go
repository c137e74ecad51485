// Package alarmrule evaluates alarm rules for devices (docs/alarms.md). A rule converts each
// reading into one number, and compares that number with the rule's levels.
//
//	readings of a message ──▶ Judge.Readings ─┐
//	                                          ├──▶ the device's next State, and Changes of its alarms
//	time, rules, scope    ──▶ Judge.Review   ─┘
//
// The devices' endpoints, the periodic sweep over all devices and the rule preview all use these two
// methods. The package reads no clock and performs no I/O.
//
// # Readings that are skipped
//
// A reading with the same timestamp and value as the previous one is a duplicate. From the third such message on, the
// device's clock is taken to have stopped, and the readings are evaluated again. An unchanged value without a
// timestamp is skipped if it arrives again within 10 seconds, in response to an Observe or to a Read of its instance.
// If two consecutive readings are more than a year apart, the clock is taken to have been set, and the interval does
// not count towards a duration.
//
// A device may upload buffered readings after a newer value without a timestamp has arrived. The rule then resumes
// from the last reading that had a timestamp, evaluates the upload, and finally evaluates the newer value again. An
// alarm that is open before and after the upload is not cleared and reopened, but its severity can increase.
//
// A rule that measures a change or counts readings gets an observation of its own if the device has room for it,
// because a notification for several resources repeats unchanged values.
//
// # Counters
//
// Package metering interprets resets, rollovers and spikes. After an apparent reset, a total may jump back to about
// its old level, which means by at least 90 % and less than 200 % of the distance. Only the part of the jump above
// the old total is evaluated, and only if its rate is higher than that of the following change, because the true
// change may be larger.
//
// A new rule starts from the last known value, which may be a false reading. It therefore interprets the stored
// measurements before that value, which raise no alarm unless a new reading confirms a spike among them. A
// measurement does not record its source, so the rule ignores all measurements up to the latest one that the API or a
// decoder service has supplied for the device. It also ignores a series in which another resource or field is stored,
// and the readings of a decoded field before a gap across which the total has increased. Without earlier readings,
// the rule skips a spike in the next reading, and the first increase from a value that is 0 or negative.
package alarmrule
