// Package configfilestest tests package configfiles through the commands, against a node.
package configfilestest
