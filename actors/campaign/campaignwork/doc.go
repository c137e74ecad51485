// Package campaignwork connects one device to the campaigns that it has joined, as a kind of work.
//
// The device has one part in each of these campaigns. A part is a state machine of package campaignwork. This package
// stores the parts, creates their operations, tells them what happens to the device, reports their progress, and holds
// back every request that lacks a permit of its campaign. The only requests that it sends itself are the Reads of the
// monitoring period. It knows the device's firmware job only through the interface Firmware.
//
// The code in participation*.go tracks the participation of one device in one campaign, as a pure state
// machine.
//
//	            a permit                  success               check-in
//	waiting ──────────────▶ under way ──────────────▶ watching ──────────▶ ended
//	   ▲                      │   │                                          ▲
//	   └───── retrying ◀──────┘   └──────────── failure, dismissal ──────────┘
//	                   result 4
//
// A permit is the campaign's short-lived permission for the device's next step. "Watching" is the
// monitoring period after a success. If the operation of a command or profile campaign fails or is
// cancelled, the Part passes through one more phase, returning, until a message arrives from the
// device.
//
// The device's endpoint notifies the Part of events that concern the operation, the firmware job and
// the device. After each event it calls Advance, which derives the campaign.Progress from those
// events and the current time. Silence is derived in the same way, so no special rule is needed to
// correct it when the device returns.
//
// The package reads no clock and sends no requests. docs/formats/participant.md describes the stored
// records.
package campaignwork
