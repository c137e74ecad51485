// Package settings stores each tenant's default device settings, which apply to devices that have no
// value of their own. Each default is one definition in node/core/system, named after the setting.
//
// The code in preferences_filters.go and preferences.go stores each user's preferences and saved views.
//
// Each user has one record in the system group. The record is deleted together with the user or the tenant.
// Changes are not recorded in the audit log, because they affect no other user.
//
// The code in options.go stores the tenant options of the Cumulocity IoT API, which are strings that clients
// save under a category and a key. No option affects the behaviour of the server.
//
// [PostOperations] stores the commands that a tenant runs on each device after it registers.
package settings
