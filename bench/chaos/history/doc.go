// Package history records the events of a chaos run, and checks them against the server's guarantees. Check is a pure
// function of these events.
//
// All times are of one clock, that of the process which drove the run. What is
// judged is what platform clients and devices may rely on:
//
//   - an operation that was acknowledged (201) is known to every node at the
//     end, and has ended there with the same status everywhere;
//   - SUCCESSFUL was executed; FAILED says "sent, answer unknown", of one that
//     must not run twice, and only where its device may have forgotten it;
//   - nothing was executed twice that must not be; what may run twice did so
//     only after its device may have forgotten the first time;
//   - a device executed its operations in the order of their creation, where
//     one was acknowledged before the next one was submitted;
//   - a registration that was acknowledged is known until the end;
//   - a session is made once;
//   - no node ends by itself;
//   - after each fault every exchange with a node that lives succeeds again
//     within a bound;
//   - with a subscription, every acknowledged value reaches the target without a
//     gap, first in the order of its device, and again only with the same ID and body.
//
// A device may have forgotten an operation after EXCHANGE_LIFETIME, by a full
// Register, and with a new session (RFC 7252 section 4.5).
package history
