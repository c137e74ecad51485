package platform

import (
	"maps"
	"slices"
	"strings"
)

// fragmentCommands maps Cumulocity IoT operation fragments to the fixed commands that perform them on an LwM2M
// device.
var fragmentCommands = map[string]string{
	"c8y_Restart": "execute /3/0/4", // Reboot, which every device has (OMA Core E.4)
}

// SupportedOperations returns the names of the operation fragments that are supported for every LwM2M
// device.
func SupportedOperations() []string {
	return append([]string{commandName, FirmwareFragment}, slices.Sorted(maps.Keys(fragmentCommands))...)
}

// unsupportedOperations lists the operation fragments that Cumulocity IoT defines but that dormouse does not support
// for LwM2M devices.
var unsupportedOperations = []string{
	"c8y_UploadConfigFile", "c8y_DownloadConfigFile", "c8y_Configuration", "c8y_SendConfiguration", "c8y_LogfileRequest",
}

// ForLwM2M returns the operation with Text set to the LwM2M command that its fragments request.
// Additional fragments are preserved. It returns an error wrapping ErrShape if the operation requests
// two different things or something that an LwM2M device cannot do. The error for an unknown fragment
// lists the supported fragments.
func (n NewOperation) ForLwM2M() (NewOperation, error) {
	asks := commandName
	strange := ""
	for _, f := range n.Fragments {
		text := fragmentCommands[f.Name]
		var err error
		if f.Name == FirmwareFragment {
			text, err = firmwareCommand(f.Raw)
		} else if slices.Contains(SoftwareOperations(), f.Name) {
			text, err = softwareCommand(f, n.Fragments)
		}
		switch known := text != ""; {
		case err != nil:
			return n, err
		case slices.Contains(unsupportedOperations, f.Name):
			return n, wrongShape("%s is not supported for LwM2M devices yet: "+
				"use %s to write the corresponding resources", f.Name, commandName)
		case known && n.Text != "" && strings.TrimSpace(n.Text) != text:
			return n, wrongShape("%s and %s request different actions: create a separate operation for each", asks, f.Name)
		case known:
			n.Text = text
			asks = f.Name
		case strange == "" && f.Name != commandName && !slices.Contains(annotations, f.Name):
			strange = f.Name
		}
	}
	if n.Text == "" || asks != commandName && strings.HasPrefix(strange, "c8y_") {
		return n, wrongShape("%s is not an operation that LwM2M devices support; "+
			"the supported operations are %s", strange, strings.Join(SupportedOperations(), ", "))
	}
	return n, nil
}
