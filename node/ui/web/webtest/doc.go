// Package webtest renders templates in the tests of the packages below node/ui/internal.
package webtest
