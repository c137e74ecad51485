// Package coverage shows users which devices their search filters really select, before a change or an action takes
// effect. It stores nothing itself.
//
// # Effects of a change
//
// [Service] works out what a change does to the devices that a tenant's stored items select. It takes
// these items from the registry in package selections, and adds the retention rules. `dormouse diff`, `dormouse apply`, changes of groups, the replacement of a device and the
// web interface all show its results.
//
// # Filters that select too much
//
// [CheckFilter] finds the parts of a search filter that may select more devices than were meant, although their
// syntax is valid: -hw:M20O is as valid as -hw:M200, and meter-1 also matches meter-10. It searches for each such
// value among all devices that the caller can see, and an action needs a confirmation for what it finds
// ([FilterResult.Effects]). Invalid terms and missing groups are left to the service that uses the filter, which rejects
// them.
package coverage
