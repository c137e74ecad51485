// Package alarmquery describes alarms as the API returns them, and the filter with which pages select
// and link to them.
package alarmquery
