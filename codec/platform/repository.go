package platform

import (
	"net/url"
	"strings"

	"dormouse/codec/ids"
)

// The firmware repository is plain managed objects: a package has its versions as child
// additions, and a version has its file as one.
const (
	PackageType = "c8y_Firmware"
	VersionType = "c8y_FirmwareBinary"
)

// BinaryOfURL returns the file of the inventory that a URL names. The host does not count:
// the URL has whatever name the uploader called a node by.
func BinaryOfURL(address string) (ids.Object, bool) {
	u, err := url.Parse(strings.TrimSpace(address))
	if err != nil {
		return 0, false
	}
	for _, collection := range []string{BinariesPath, ObjectsPath} {
		if _, id, found := strings.Cut(u.Path, collection+"/"); found {
			o, err := ids.ParseObject(strings.TrimSuffix(id, "/"))
			return o, err == nil
		}
	}
	return 0, false
}
