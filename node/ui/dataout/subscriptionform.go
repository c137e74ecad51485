package dataout

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"dormouse/node/api/access"
	"dormouse/node/client"
	"dormouse/node/ui/web"
)

// subscriptionDraft is a subscription that is being edited. It holds the stored version and the user's input.
type subscriptionDraft struct {
	form   targetForm
	stored *client.Subscription // nil for a new one
	typed  url.Values
}

// readSubscriptionDraft reads the subscription of the URL, or begins a new one. Unless the form was
// posted, it fills the fields with what is stored.
func readSubscriptionDraft(v *web.Visit) (*subscriptionDraft, error) {
	d := &subscriptionDraft{typed: v.PostForm}
	if v.PathValue("name") != "" {
		s, err := subscription(v)
		if err != nil {
			return nil, err
		}
		d.stored = &s
		d.form = targetFormOf(&s)
	} else {
		var known bool
		d.form, known = findTargetForm(cmp.Or(v.URL.Query().Get("type"), "webhook"))
		if !known {
			return nil, web.NewError(http.StatusNotFound, "The target type “"+d.form.Type+"” does not exist.")
		}
	}
	if len(d.typed) == 0 {
		d.typed = d.storedFields()
	}
	return d, nil
}

// subscriptionFormPage is the form that adds or changes a subscription.
type subscriptionFormPage struct {
	Heading, Button   string
	Back              web.Link
	Types             []web.Tab // nil when an existing subscription is edited
	LacksMail         bool      // the target needs a mail server, and the node has none
	Main              []web.Input
	Kinds             *web.Input // nil for mail, which is only for alarms
	Selection, Filter web.Input
	Folds             []web.FieldFold
	Test              *testOutcome
	Unsigned          bool // the test was signed with a secret that the receiver cannot know
}

// generatedSecretPage shows a secret that the node has generated. The secret is shown only once.
type generatedSecretPage struct {
	Name, Address, Secret string
	Warnings              []string
}

func showSubscriptionForm(v *web.Visit) (web.View, error) {
	v.SetRefreshPause(web.MaxRefreshPause) // the page has no live updates
	if !v.Can(access.TenantAdmin) {
		return web.View{}, v.User.Must(access.TenantAdmin)
	}
	if v.Secret != "" {
		name := cmp.Or(v.PathValue("name"), v.FormText("name"))
		return web.View{
			Template: "subscription-made",
			Title:    name,
			Section:  "out",
			Data:     generatedSecretPage{name, subscriptionAddress(name), v.Secret, v.Warnings},
		}, nil
	}
	d, err := readSubscriptionDraft(v)
	if err != nil {
		return web.View{}, err
	}
	p := d.page()
	p.Test = postedTest(v)
	p.LacksMail = d.isMail() && v.Site.LacksMail
	return web.View{Template: "subscription-form", Title: p.Heading, Section: "out", Data: p}, nil
}

// fieldNames lists all fields that the form has.
func (d *subscriptionDraft) fieldNames() []string {
	names := append(d.form.fieldNames(), "selection", "includeUnknown", "filter")
	if d.stored == nil {
		names = append(names, "name")
	}
	if !d.isMail() {
		names = append(names, "kinds", "attributes", "rateLimit")
	}
	return names
}

func (d *subscriptionDraft) isMail() bool { return d.form.Type == "mail" }

// page builds the form.
func (d *subscriptionDraft) page() subscriptionFormPage {
	views := func(names string) (list []web.Input) {
		for name := range strings.FieldsSeq(names) {
			if slices.Contains(d.fieldNames(), name) {
				list = append(list, d.fieldView(name))
			}
		}
		return list
	}
	p := subscriptionFormPage{Main: views("name " + d.form.main), Selection: views("selection")[0], Filter: views("filter")[0]}
	if kinds := views("kinds"); kinds != nil {
		p.Kinds = &kinds[0]
	}
	for _, fold := range []web.FieldFold{
		{Name: "TLS and certificates", Fields: views(d.form.tls)},
		{Name: "Commands from the broker", Fields: views(d.form.commands)},
		{Name: "More options", Fields: views(d.form.more + " attributes includeUnknown rateLimit")},
	} {
		fold.Open = slices.ContainsFunc(fold.Fields, func(f web.Input) bool {
			return f.Value != "" || d.hasSecret(f.Name)
		})
		if fold.Fields != nil {
			p.Folds = append(p.Folds, fold)
		}
	}
	if d.stored != nil {
		p.Heading = "Change " + d.stored.Name
		p.Button = "Save"
		p.Back = web.Link{Name: d.stored.Name, Address: subscriptionAddress(d.stored.Name)}
		return p
	}
	p.Heading = d.form.Add
	p.Button = "Add"
	p.Back = web.Link{Name: "Data forwarding", Address: web.Root + "out"}
	p.Unsigned = d.form.Type == "webhook" && d.typed.Get("secret") == ""
	for _, f := range targetForms {
		p.Types = append(p.Types, web.Tab{
			Name: f.Name, Address: web.Root + "out/_new?type=" + f.Type, Here: f.Type == d.form.Type,
		})
	}
	return p
}

func (d *subscriptionDraft) hasSecret(name string) bool {
	return d.stored != nil && slices.Contains(d.stored.Secrets, name)
}

// fieldView returns a form field with the user's input. The input includes a secret that has not been saved
// yet, because pressing "Try it" would otherwise lose that secret. The API never returns a stored secret.
func (d *subscriptionDraft) fieldView(name string) web.Input {
	f := d.form.field(name).Filled(name, d.typed.Get(name))
	if slices.Contains(d.form.fieldNames(), name) {
		f.Field = "target." + name
	}
	isCurrent := func(o web.InputOption) bool { return o.Value == f.Value }
	switch {
	case name == "kinds":
		f.Options = kindOptions
		f.Chosen = map[string]bool{}
		for _, kind := range d.typed[name] {
			f.Chosen[kind] = true
		}
	case f.Secret && f.Type == "":
		f.Type = "password"
	case f.Options != nil && !slices.ContainsFunc(f.Options, isCurrent):
		// The API accepts more spellings than the form offers, so add the current value as an option.
		f.Options = append(slices.Clip(f.Options), web.InputOption{Value: f.Value, Label: f.Value})
	}
	if d.hasSecret(name) {
		f.Placeholder = ""
		f.Hint = strings.TrimSpace("A value is stored. Leave this field empty to keep it. " + f.Hint)
		f.Removable = f.Type == "headers"
		f.Remove = d.typed.Has("remove-" + name)
	} else if name == "secret" {
		f.Hint = "If you leave this empty, a secret is generated and shown once."
	}
	return f
}
