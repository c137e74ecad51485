// Package coverage works out what a change does to the devices that a tenant's alarm rules, reports, subscriptions and
// retention rules select. `dormouse diff`, `dormouse apply`, the changes of groups, a replacement and the web interface
// all show its results. It stores nothing itself.
//
// The code in exclusions*.go finds the parts of a search filter that may select more devices than were meant, although their
// syntax is valid: -hw:M20O is as valid as -hw:M200, and meter-1 also matches meter-10.
//
// The package searches for each such value among all devices that the caller can see. An action needs a confirmation for
// what it finds. Invalid terms and missing groups are left to the service that uses the filter, which rejects them.
package coverage
