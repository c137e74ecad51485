// Package campaignwork runs the participation of one device in the campaigns that it has joined, as a kind of work.
//
// The device has one [Part] in each of these campaigns. [Work] stores the parts, creates their operations, tells them
// what happens to the device, reports their progress, and holds back every request that lacks a permit of its campaign.
// A permit is the campaign's short-lived permission for the device's next step.
//
// The only requests that Work sends itself are the Reads of the monitoring period. It knows the device's firmware job
// only through the interface [Firmware]. docs/formats/participant.md describes the stored records.
//
// # The phases of a part
//
// A Part is a pure state machine, which reads no clock and sends no requests.
//
//	            a permit                  success               check-in
//	waiting ──────────────▶ under way ──────────────▶ watching ──────────▶ ended
//	   ▲                      │   │                                          ▲
//	   └───── retrying ◀──────┘   └──────────── failure, dismissal ──────────┘
//	                   result 4
//
// "Watching" is the monitoring period after a success. If the operation of a command or profile campaign fails or is
// cancelled, the Part passes through one more phase, returning, until a message arrives from the device.
//
// The Part is notified of events that concern the operation, the firmware job and the device. After each event,
// [Part.Advance] derives the campaign.Progress from those events and the current time. Silence is derived in the same
// way, so no special rule is needed to correct it when the device returns.
package campaignwork
