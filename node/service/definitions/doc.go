// Package definitions derives what all named definitions of a tenant have in common, such as schedules and reports, from one
// declaration for each [Kind].
//
// A feature passes its Kind to [Declare], and opens it with the [Rules] by which it edits and shows a record. The resulting
// [Collection] lists, creates, changes and removes the definitions, and enters their selections in the registry of package
// selections. Other packages read the same declaration:
//
//   - Package node/admin derives the routes with their schemas and entity tags, and the check of configuration files.
//   - Package node/cli/configfiles derives the files of `dormouse export`, `diff` and `apply`.
//   - Package node/core/system stores and audits the records, encrypts their secrets again with a new seal key, and pauses
//     them after a restore. That part of the declaration is the system.Kind in the field Stored.
//
// docs/internals/recipes.md lists the steps for a new kind.
package definitions
