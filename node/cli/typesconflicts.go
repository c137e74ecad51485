package cli

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"dormouse/codec/model"
	"dormouse/internal/domain/devicetype"
)

// suggestFlagsInError rewrites the message of a 409 error about device types, so that it suggests this command's
// flags instead of the API's query parameters. It returns other errors unchanged.
func suggestFlagsInError(err error) error {
	if statusOf(err) != http.StatusConflict {
		return err
	}
	return apiError{http.StatusConflict, errors.New(strings.NewReplacer("replace=true", "--replace", "by version=", "by --version").Replace(err.Error()))}
}

// predictUpload corrects the server's dry-run response (the argument answer) for one object definition file.
// In a real run, the command's earlier files would already be stored, but the server's dry run has not seen
// them, so predictUpload adds their effect. It returns an error if a real run would reject the file.
func (t *typesCommand) predictUpload(file []byte, answer *uploadedTypes) error {
	read, err := model.ReadDDF(file)
	if err != nil {
		return err
	}
	afterEarlierFiles := devicetype.NewSet(&devicetype.Uploads{Objects: t.planned}, nil).Plan(read.Objects)
	var conflicts []string
	for i := range answer.DeviceProtocols {
		o := &answer.DeviceProtocols[i]
		for _, u := range afterEarlierFiles {
			if int(u.Object.ID) == o.ObjectID && u.Object.Version.String() == o.Version {
				o.applyEarlierFiles(&u)
			}
		}
		renamed := slices.ContainsFunc(o.Changes, func(c definitionChange) bool { return c.Resource == "" && c.Member == "name" })
		if o.OtherObject != "" && (o.Result == "CREATED" || renamed) {
			conflicts = append(conflicts, fmt.Sprintf("object %d is already defined as %q", o.ObjectID, o.OtherObject))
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
func (o *uploadedType) applyEarlierFiles(u *devicetype.Upload) {
	o.OtherObject = cmp.Or(o.OtherObject, u.Other)
	if u.Stored == nil || u.Stored.Origin == devicetype.BuiltIn {
		return
	}
	o.Result = "UNCHANGED"
	o.Changes = nil
	for _, c := range u.Changes {
		o.Result = "CHANGED"
		o.Changes = append(o.Changes, definitionChange(c))
	}
}
