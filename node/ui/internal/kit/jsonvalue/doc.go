// Package jsonvalue formats JSON values as text for people to read.
package jsonvalue
