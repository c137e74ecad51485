package backend

import (
	"dormouse/codec/format"
	"dormouse/codec/provision"
)

// CheckAttributeColumns returns a format.ErrUpgrade if an import file has a column attr.NAME that r ignores, because
// the cluster does not support attributes yet. Importing such a file would add the devices without their attributes.
func CheckAttributeColumns(r *provision.Reader) error {
	if !r.IgnoresAttributes() {
		return nil
	}
	return format.Require(format.Fourth, format.Fifth, "import the attributes of devices")
}
