// Package devicetypes has the pages of device types with their mappings, of decoders, and of the
// commands that run after each registration.
package devicetypes

import (
	"embed"
	"strconv"

	"dormouse/internal/domain/rule"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/web"
)

//go:embed *.html
var templates embed.FS

// Area returns the pages and menu items of this package.
func Area() web.Area {
	typeActions := map[string]web.FormAction{
		"save": saveMapping, "try": web.ShowFormAgain, "remove": removeType,
		"alone": observeAlone,
	}
	for i := range rule.MaxGroups + 1 { // "rule"+i adds an empty rule to group i
		typeActions["rule"+strconv.Itoa(i)] = web.ShowFormAgain
	}
	scriptActions := map[string]web.FormAction{
		"save":            saveScript,
		"decode":          web.ShowFormAgain,
		"decode-last":     web.ShowFormAgain,
		"decode-proposed": useProposedOutput,
	}
	decoderActions := web.MergeActions(scriptActions, map[string]web.FormAction{
		"change": changeDecoder, "again": retryDeadValues, "try": tryDecoder, "redecode": redecode,
	})
	return web.Area{
		Templates: templates,
		Pages: map[string]web.Page{
			"types/decoders":                 {Show: showDecoders, Actions: map[string]web.FormAction{"add": addDecoder}},
			"types/decoders/{name}":          {Show: showDecoder, MaxUpload: maxScriptForm, Actions: decoderActions},
			"types/decoders/{name}/remove":   web.ConfirmationPage(confirmDecoderRemoval, removeDecoder),
			"types/{object}/{version}/unmap": web.ConfirmationPage(confirmMappingRemoval, removeMapping),
			// This page is not below types/decoders, because any name there could be the name of a decoder.
			"types/script": {Show: showNewScript, MaxUpload: maxScriptForm, Actions: scriptActions},
			"types/after": {
				Show: showPostOperations,
				Actions: map[string]web.FormAction{
					"save": savePostOperations, "check": web.ShowFormAgain, "try": tryPostOperations,
				},
			},
			"types/{object}/{version}": {Show: showType, Actions: typeActions},
			"types": {
				Show: showTypes,
				Actions: map[string]web.FormAction{
					"look": previewTypeFiles, "create": createTypes, "record": deviceview.RecordFromRegistry,
				},
				MaxUpload: maxTypeUpload,
			},
		},
		MainMenu: web.Menu{
			{
				Order:   60,
				Name:    "Device types",
				Address: "types",
				Needs:   access.ProtocolRead,
				Icon:    "types",
				Section: "types",
				Gap:     true,
			},
		},
		SearchItems: web.Menu{
			{
				Order:    70,
				Name:     "Commands after each registration",
				Address:  "types/after",
				Needs:    access.ProtocolRead,
				Keywords: "post-operations",
			},
			{
				Order:    80,
				Name:     "Decoders",
				Address:  "types/decoders",
				Needs:    access.ProtocolRead,
				Keywords: "scripts payload",
			},
		},
	}
}
