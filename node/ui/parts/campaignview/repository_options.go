package campaignview

import (
	"net/url"

	"dormouse/codec/platform"
	"dormouse/node/ui/web"
)

// PackageChoice returns the value by which a form names a version of a package.
func PackageChoice(name string, version *platform.FirmwareVersion) string {
	return url.Values{"name": {name}, "version": {version.Version}, "url": {version.URL}}.Encode()
}

// PackageOptions returns an option for each version in the firmware repository.
func PackageOptions(v *web.Visit) ([]web.InputOption, error) { return VersionOptions(v, Firmware) }

// VersionOptions returns an option for each version in a repository.
func VersionOptions(v *web.Visit, r Repository) (list []web.InputOption, err error) {
	all, err := ListPackages(v, r)
	if err != nil {
		return nil, err
	}
	for _, p := range all.Packages {
		for _, version := range p.Versions {
			o := web.InputOption{Value: PackageChoice(p.Name, &version), Label: p.Name + " " + version.Version}
			if p.DeviceType != "" {
				o.Label += ", for the type " + p.DeviceType
			}
			if version.Dependency != "" {
				o.Label += ", a patch for " + version.Dependency
			}
			list = append(list, o)
		}
	}
	return list, nil
}
