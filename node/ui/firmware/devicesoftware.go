package firmware

import (
	"net/url"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/client"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/web"
)

// deviceSoftware holds the software components and packages that the Firmware tab shows.
type deviceSoftware struct {
	Installed []platform.InstalledSoftware
	Offers    []platform.FirmwarePackage // the compatible packages in the software repository
}

// loadDeviceSoftware loads the installed and the available software of a device. It returns nil if the device has
// neither object 9 nor object 33629, and so supports neither packages nor components.
func loadDeviceSoftware(v *web.Visit, d *deviceview.Device) (*deviceSoftware, error) {
	if !d.HasObject("9") && !d.HasObject("33629") {
		return nil, nil
	}
	s := &deviceSoftware{Installed: platform.InstalledSoftwareOf(d.Members[platform.SoftwareListFragment])}
	if web.StreamOf(v.Request) != nil { // a stream does not refresh the form
		return s, nil
	}
	fitting, err := v.API().SoftwarePackages(v.Context(), d.Type)
	if err != nil {
		return nil, err
	}
	s.Offers = slices.DeleteFunc(fitting.Packages, func(p platform.FirmwarePackage) bool {
		return len(p.Versions) == 0
	})
	return s, nil
}

// updateSoftware starts one update with all chosen versions.
func updateSoftware(v *web.Visit) (string, error) {
	d, err := deviceview.LoadDevice(v, v.PathValue("id"))
	if err != nil {
		return "", err
	}
	fitting, err := v.API().SoftwarePackages(v.Context(), d.Type)
	if err != nil {
		return "", err
	}
	chosen := slices.DeleteFunc(slices.Clone(v.PostForm["software"]), func(id string) bool { return id == "" })
	var items []platform.SoftwareItem
	for _, p := range fitting.Packages {
		for _, version := range p.Versions {
			if slices.Contains(chosen, version.ID) {
				items = append(items, platform.SoftwareItem{
					Name: p.Name, Version: version.Version, URL: version.URL, Action: platform.InstallSoftware,
				})
			}
		}
	}
	if len(chosen) == 0 {
		return "", web.InvalidInput("Choose a version of at least one component or package.")
	} else if len(items) != len(chosen) {
		return "", web.InvalidInput("One of the selected versions is no longer in the repository. " +
			"Select the versions again.")
	}
	return "", orderSoftware(v, items...)
}

func uninstallSoftware(v *web.Visit) (string, error) {
	version, name, _ := strings.Cut(v.PostForm.Get("package"), " ") // the page has escaped the version
	version, _ = url.QueryUnescape(version)
	return "", orderSoftware(v, platform.SoftwareItem{
		Name: name, Version: version, Type: platform.SoftwareOfPackage, Action: platform.DeleteSoftware,
	})
}

func orderSoftware(v *web.Visit, items ...platform.SoftwareItem) error {
	var names []string
	for _, item := range items {
		names = append(names, strings.TrimSpace(item.Name+" "+item.Version))
	}
	v.Subject = strings.Join(names, ", ")
	_, err := v.API().CreateOperation(v.Context(), v.PathValue("id"), client.Request{
		Fragments: map[string]any{platform.SoftwareUpdateFragment: items},
	})
	return err
}
