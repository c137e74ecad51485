// Package participation is the part of one device in one campaign, as a pure state machine.
//
//	            a permit                  success               check-in
//	waiting ──────────────▶ under way ──────────────▶ watching ──────────▶ ended
//	   ▲                      │   │                                          ▲
//	   └───── retrying ◀──────┘   └──────────── failure, dismissal ──────────┘
//	                   result 4
//
// A command or a profile that fails or is cancelled passes through one more phase, returning, until the
// device is heard.
//
// The endpoint tells a Part what happens to the operation, the firmware job and the device. After
// each event it calls Advance, which derives the participant.Progress from that and from the time.
// Silence is derived too, so the return of a device corrects it without a rule of its own.
//
// The package reads no clock and asks no device. docs/formats/participant.md has the records.
package participation
