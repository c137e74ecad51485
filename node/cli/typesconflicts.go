package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"dormouse/codec/model"
	"dormouse/internal/domain/devicetype"
	"dormouse/node/api"
)

// predictUpload corrects the server's dry-run response (the argument answer) for one object definition file.
// In a real run, the command's earlier files would already be stored, but the server's dry run has not seen
// them, so predictUpload adds their effect. It returns an error if a real run would reject the file.
func (t *typesCommand) predictUpload(file []byte, answer *api.UploadedProtocolsJSON) error {
	read, err := model.ReadDDF(file)
	if err != nil {
		return err
	}
	afterEarlierFiles := devicetype.NewSet(&devicetype.Uploads{Objects: t.planned}, nil).Plan(read.Objects)
	var conflicts []string
	for i := range answer.Protocols {
		o := &answer.Protocols[i]
		for _, u := range afterEarlierFiles {
			if u.Object.ID == o.Object && u.Object.Version.String() == o.Version {
				applyEarlierFiles(o, &u)
			}
		}
		renamed := slices.ContainsFunc(o.Changes, func(c devicetype.Change) bool { return c.Resource == "" && c.Member == "name" })
		if o.Other != "" && (o.Result == "CREATED" || renamed) {
			conflicts = append(conflicts, fmt.Sprintf("object %d is already defined as %q", o.Object, o.Other))
		}
	}
	if len(conflicts) > 0 && !t.replace {
		return fmt.Errorf("the file would be rejected: %s. Data from devices that use the existing object would be misinterpreted; use "+
			"--replace to add the file anyway", strings.Join(conflicts, "; "))
	}
	t.planned = append(t.planned, read.Objects...)
	return nil
}

// applyEarlierFiles corrects the server's dry-run result for one LwM2M object. The argument u is the locally computed
// comparison of the object with the definitions in the command's earlier files, which the server has not
// seen.
func applyEarlierFiles(o *devicetype.UploadJSON, u *devicetype.Upload) {
	o.Other = cmp.Or(o.Other, u.Other)
	if u.Stored == nil || u.Stored.Origin == devicetype.BuiltIn {
		return
	}
	o.Result = "UNCHANGED"
	o.Changes = u.Changes
	if len(u.Changes) > 0 {
		o.Result = "CHANGED"
	}
}
