// Package records declares each kind of stored record once: its key, what each life cycle does with it, how it counts
// towards a tenant's quota, and what keeps it from accumulating.
//
// The declarations drive the code that deletes, moves, recovers and restores records. An [Action] has a [Fate], which is
// the result, and is carried out in one of three ways:
//
//   - Generic code carries out a plain Drop or Copy, for which it needs only the layout of the key.
//   - A hook is a function that an endpoint, a service or the restore provides under a name. It runs only if a row names
//     it, and a node refuses to start if a hook is missing or undeclared.
//   - Other actions are an inseparable part of a feature, such as erasing or replacing a device. The row then names the
//     package, and serves as a checklist for the tests.
//
// A hook can always read the records that generic code deletes in the same life cycle.
package records
