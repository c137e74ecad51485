package objects

import (
	"slices"
	"strings"

	"dormouse/node/ui/parts/operationview"
	"dormouse/node/ui/web"
)

// compositeForm builds the form that reads or observes several resources of an instance in one
// request.
func compositeForm(o *instanceView) *objectForm {
	f := &objectForm{
		Do: "composite", Title: "Read or observe several resources in one request", Path: o.Path, Button: "Send",
		Hint: "The device must support the composite operations of LwM2M 1.1.",
		Fields: []formInput{
			{
				Name:    "verb",
				Label:   "What to do",
				Options: []web.Link{{Name: "cread", Address: "Read"}, {Name: "cobserve", Address: "Observe"}},
			},
		},
	}
	for _, row := range slices.Concat(o.Rows, o.More) {
		if row.Read {
			f.Ticks = append(f.Ticks, web.Choice{Value: row.Path, Name: row.Name})
		}
	}
	return f
}

func sendComposite(v *web.Visit) (string, error) {
	if len(v.PostForm["paths"]) == 0 {
		return "", web.InvalidInput("Select at least one resource.")
	}
	return operationview.SubmitCommand(v, v.PostFormValue("verb")+" "+strings.Join(v.PostForm["paths"], " "))
}

// compositeView is a composite observation as the page shows it.
type compositeView struct {
	Paths       string
	Unconfirmed string // why the observation may not be active, or ""
}

// compositeObservations returns each composite observation that covers a part of the
// instance.
func (f *instanceData) compositeObservations() (list []compositeView) {
	inside := func(path string) bool { return strings.HasPrefix(path+"/", f.at.String()+"/") }
	for _, o := range f.device.Registration.Observations {
		if o.Composite && slices.ContainsFunc(o.Paths, inside) {
			list = append(list, compositeView{strings.Join(o.Paths, " "), f.whyUnconfirmed(&o)})
		}
	}
	return list
}
