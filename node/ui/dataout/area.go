// Package dataout has the pages of subscriptions, which forward data to other systems.
package dataout

import (
	"embed"

	"dormouse/node/api/access"
	"dormouse/node/ui/web"
)

//go:embed *.html
var templates embed.FS

// Area returns the pages and menu items of this package.
func Area() web.Area {
	form := web.Page{
		Show:        showSubscriptionForm,
		FormTimeout: testFormTimeout,
		Actions:     map[string]web.FormAction{"save": web.StoringSelection(saveSubscription, "selection"), "try": trySubscription},
	}
	return web.Area{
		Templates: templates,
		Pages: map[string]web.Page{
			"out/{name}": {Show: showSubscription, FormTimeout: testFormTimeout, Actions: map[string]web.FormAction{
				"pause": web.Undoable(postToSubscription("/pause"), "resume"), "resume": postToSubscription("/resume"),
				"rewind": web.ChangeAction(rewindSubscription), "test": testSubscription,
			}},
			"out/{name}/delete":      web.ConfirmationPage(confirmSubscriptionDeletion, deleteSubscription),
			"out/{name}/dead":        {Show: showDeadLetters},
			"out/{name}/dead/delete": web.ConfirmationPage(confirmDeadLetterDeletion, deleteDeadLetters),
			// A subscription's name cannot begin with an underscore, so "_new" cannot hide a subscription's
			// page.
			"out/_new":        form,
			"out/{name}/edit": form,
			"out":             {Show: showSubscriptions},
		},
		MainMenu: web.Menu{
			{
				Order:   65,
				Name:    "Data forwarding",
				Address: "out",
				Needs:   access.TenantAdmin,
				Icon:    "out",
				Section: "out",
			},
		},
		SearchItems: web.Menu{
			{
				Order:    85,
				Name:     "Subscriptions",
				Address:  "out",
				Needs:    access.TenantAdmin,
				Keywords: "webhook mqtt nats kafka postgresql mail",
			},
		},
	}
}
