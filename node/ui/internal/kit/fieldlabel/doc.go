// Package fieldlabel holds the labels of the API's JSON fields, and puts them in place of the fields'
// names in the API's error messages.
package fieldlabel
