// Package webtest renders templates in the tests of the pages.
package webtest
