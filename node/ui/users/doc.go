// Package users has the pages that manage user accounts. Administrators manage users, tokens and tenants there, and
// each user manages their own password, second factor, preferences and saved views.
package users
