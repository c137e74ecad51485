package fleetview

import "strings"

// AdviseForPages rewrites the explanation of a rejection, which names commands, so that it names places in the web
// interface instead.
func AdviseForPages(explanation string) string { return pageAdvice.Replace(explanation) }

var pageAdvice = strings.NewReplacer(
	"Add it with dormouse devices add, or use --accept-unknown to accept any device.", "Add it on the page Devices.",
	"with dormouse tenants quota", "on the page Tenants",
	" to NO_SEC, or remove its pre-shared key with dormouse credentials remove", " in its settings",
	"with dormouse devices resume or dormouse tenants resume", "in the menu of the device's page, or on the page Tenants",
	"add it with dormouse credentials add", "add the device",
	"To change the configured key, use dormouse credentials add --replace.", "Correct the key on the device, or in the device's settings.",
	"with dormouse credentials allow-bootstrap. If it bootstraps at every start, add --always.", "on the page Rejected devices.",
	"use dormouse certificates add", "add it on the page Certificates",
	"you run dormouse certificates prove or approve", "it has been proven or approved on the page Certificates",
)
