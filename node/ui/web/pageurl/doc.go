// Package pageurl builds the addresses of pages to which several areas link. An area cannot get them
// from the area that serves the page, because areas do not import each other.
package pageurl
