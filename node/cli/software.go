package cli

import (
	"net/http"

	"dormouse/codec/platform"
	"dormouse/internal/util/cmdtree"
	"dormouse/node/client"
)

func init() { register(declareSoftware) }

func declareSoftware(inv *invocation) command {
	c := &firmwareCommand{invocation: inv, repository: softwareRepository}
	return command{
		Use: "software", Short: "manage components and software packages, and update a device", Topic: cmdtree.Operations,
		Long: `A component is one of several firmware images on a device, such as the image of its modem. A software package can be
installed and uninstalled. NAME refers to the device's component with that name if there is one, and otherwise to a software package.
DEVICE is the endpoint name or the ID of a device.

  dormouse software add modem 2.0 build/modem.bin
  dormouse software update urn:imei:1 modem 2.0 --wait 1h`,
		Verbs: []command{
			{Use: "add NAME VERSION FILE|URL", Short: "add a version of a component or package to the " +
				"software repository", Run: c.add, Flags: func(f *flagSet) {
				f.StringVar(&c.deviceType, "type", "", "restrict a new component or package to devices of this `TYPE`")
			}},
			{Use: "list [NAME]", Short: "list the contents of the software repository", Run: c.list},
			{Use: "remove NAME [VERSION]", Short: "remove a component or package from the repository, or only one of " +
				"its versions", Run: c.remove, Flags: func(f *flagSet) {
				f.BoolVar(&c.force, "force", false, "stop the updates that use the software; the same as --confirm stop-updates")
			}},
			{Use: "show DEVICE", Short: "list the components and packages that a device has", Run: c.withDeviceArgument(c.showSoftware)},
			{Use: "update DEVICE NAME VERSION [MORE...]", Short: "start a software update on a device, and print the ID of " +
				"its operation", Run: c.withDeviceArgument(c.updateSoftware),
				Long: "To update several components or packages, add further pairs of NAME and VERSION. The components of one update " +
					"are installed together. The update continues after this command has exited.", Flags: func(f *flagSet) {
					f.BoolVar(&c.force, "force", false, "install even if the device already runs this version")
					c.progressFlags(f)
				}},
			{Use: "uninstall DEVICE NAME...", Short: "remove packages from a device", Run: c.withDeviceArgument(c.uninstallSoftware), Flags: c.progressFlags},
			{Use: "status DEVICE", Short: "show the progress of a device's current or most recent " +
				"software update", Run: c.withDeviceArgument(c.showStatus), Flags: c.progressFlags},
			{Use: "history DEVICE", Short: "list the software updates of a device, newest first", Run: c.withDeviceArgument(c.history), Flags: c.jsonFlag},
			{Use: "cancel DEVICE", Short: "cancel the current software update of a device", Run: c.withDeviceArgument(c.cancel)},
		},
	}
}

func (f *firmwareCommand) showSoftware(t target) error {
	var d client.Device
	if err := f.ask(http.MethodGet, platform.ObjectsPath+"/"+t.id.String(), nil, &d); err != nil {
		return err
	}
	rows := [][]string{{"NAME", "VERSION", "KIND", "INSTANCE"}}
	installed := platform.InstalledSoftwareOf(d.Members[platform.SoftwareListFragment])
	for _, s := range installed {
		rows = append(rows, []string{printable(s.Name), orNone(printable(s.Version)), orNone(printable(s.Type)), orNone(printable(s.Path))})
	}
	return printList(f.invocation, installed, rows)
}

func (f *firmwareCommand) updateSoftware(t target) error {
	var items []platform.SoftwareItem
	for rest := f.arguments[1:]; len(rest) > 0; rest = rest[2:] {
		if len(rest) == 1 {
			return wrong("no version was specified for %s: each name must be followed by a version", shown(rest[0]))
		}
		items = append(items, platform.SoftwareItem{Name: rest[0], Version: rest[1], Action: platform.InstallSoftware, Force: f.force})
	}
	return f.startUpdate(t, platform.SoftwareUpdateFragment, items)
}

func (f *firmwareCommand) uninstallSoftware(t target) error {
	var items []platform.SoftwareItem
	for _, name := range f.arguments[1:] {
		items = append(items, platform.SoftwareItem{Name: name, Action: platform.DeleteSoftware})
	}
	return f.startUpdate(t, platform.SoftwareUpdateFragment, items)
}
