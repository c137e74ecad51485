package platform

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// meanings are the command texts of the fragments that ask an LwM2M device for something.
var meanings = map[string]string{
	"c8y_Restart": "execute /3/0/4", // Reboot, which every device has (OMA Core E.4)
}

// SupportedOperations are the fragments that an LwM2M device understands.
func SupportedOperations() []string {
	return append([]string{commandName, FirmwareFragment}, slices.Sorted(maps.Keys(meanings))...)
}

// unserved are operations that the platform defines, and that are not carried out here.
var unserved = []string{
	"c8y_UploadConfigFile", "c8y_DownloadConfigFile", "c8y_Configuration", "c8y_SendConfiguration", "c8y_LogfileRequest",
}

// ForLwM2M is the operation with the command text by which an LwM2M device is asked for it.
// An error names the fragment that means nothing to such a device, and those that do.
// Beside what is asked there may be other fragments, which are kept.
func (n NewOperation) ForLwM2M() (NewOperation, error) {
	asks := commandName
	strange := ""
	for _, f := range n.Fragments {
		text := meanings[f.Name]
		var err error
		if f.Name == FirmwareFragment {
			text, err = firmwareCommand(f.Raw)
		} else if slices.Contains(SoftwareOperations(), f.Name) {
			text, err = softwareCommand(f, n.Fragments)
		}
		switch known := text != ""; {
		case err != nil:
			return n, err
		case slices.Contains(unserved, f.Name):
			return n, fmt.Errorf("%w: %s is not carried out for LwM2M devices yet: write the resources that it is about by %s", ErrShape, f.Name, commandName)
		case known && n.Text != "" && strings.TrimSpace(n.Text) != text:
			return n, fmt.Errorf("%w: %s and %s ask for two things: make an operation of each", ErrShape, asks, f.Name)
		case known:
			n.Text, asks = text, f.Name
		case strange == "" && f.Name != commandName && !slices.Contains(annotations, f.Name):
			strange = f.Name
		}
	}
	if n.Text == "" || asks != commandName && strings.HasPrefix(strange, "c8y_") {
		return n, fmt.Errorf("%w: %s means nothing to an LwM2M device; known are %s", ErrShape, strange, strings.Join(SupportedOperations(), ", "))
	}
	return n, nil
}
