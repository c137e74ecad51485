// Package fieldlabel holds the labels that forms show for the API's JSON fields. It also replaces the names of
// these fields with their labels in error messages.
package fieldlabel
