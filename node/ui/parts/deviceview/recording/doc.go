// Package recording finds out which resources of a device are stored as measurements, and creates the
// mappings that record further ones.
package recording
