// Package geoposition decodes and formats the position of a device.
package geoposition
