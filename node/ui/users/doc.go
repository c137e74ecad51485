// Package users has the pages of users, tokens and tenants.
//
// The code in account*.go has the pages on which users manage their own password, preferences and saved views.
package users
