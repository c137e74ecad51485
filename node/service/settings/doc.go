// Package settings stores the settings that tenants and users choose through the API. They are records of the
// system group (node/core/system). The settings of a node are in node/config instead.
//
//   - [Defaults] stores each tenant's default device settings, which apply to devices that have no value of their
//     own. Each default is one definition, named after the setting.
//   - [PostOperations] stores the commands that a tenant runs on each device after the device registers.
//   - [Preferences] stores each user's preferences and saved views in one record, which is deleted together with
//     the user or the tenant. Changes are not recorded in the audit log, because they affect no other user.
//   - [Options] stores the tenant options of the Cumulocity IoT API, which are strings that clients save under a
//     category and a key. No option affects the behaviour of the server.
//   - [Upkeep] stores the maintenance settings of a tenant, and the problems that its users have dismissed.
package settings
