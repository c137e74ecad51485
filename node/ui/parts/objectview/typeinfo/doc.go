// Package typeinfo describes device types and their mappings as the API returns them.
package typeinfo
