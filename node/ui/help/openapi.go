package help

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"path"
	"slices"
	"strings"

	"dormouse/node/ui/web"
)

// openAPIPath is the path at which the API serves its OpenAPI document.
const openAPIPath = "/service/lwm2m-agent/openapi.json"

// openAPIDocument is the part of the OpenAPI document that the page shows.
type openAPIDocument struct {
	Info       struct{ Description string }
	Paths      map[string]map[string]openAPIOperation
	Components struct {
		Parameters map[string]openAPIParameter
		Responses  map[string]openAPIBody
		Schemas    map[string]*jsonSchema
	}
}

type openAPIOperation struct {
	OperationID, Summary, Description string
	Tags                              []string
	Security                          *[]any // empty if the operation needs no login
	Parameters                        []openAPIParameter
	RequestBody                       openAPIBody
	Responses                         map[string]openAPIBody
	OnRequest                         map[string]openAPIBody `json:"x-responses-on-request"`
}

type openAPIParameter struct {
	Ref                   string `json:"$ref"`
	Name, In, Description string
	Required              bool
	Schema                *jsonSchema
}

// openAPIBody is the body of a request, or a response.
type openAPIBody struct {
	Ref         string `json:"$ref"`
	Description string
	Content     map[string]struct {
		Schema  *jsonSchema
		Example json.RawMessage
	}
}

// openAPIPage lists the tags of the API, or the operations of one tag with the schemas they use.
type openAPIPage struct {
	About, Document string
	Tag             string
	Tags            []openAPITag
	Operations      []operationDoc
	Schemas         []schemaDoc
}

type openAPITag struct {
	Name       string
	Operations []operationDoc // without their details
}

// operationDoc is an operation as the page shows it.
type operationDoc struct {
	ID, Method, Path, Summary, Needs string
	Parameters                       []fieldDoc
	Bodies, Answers                  []bodyDoc
}

// bodyDoc describes one media type of a request or response body.
type bodyDoc struct {
	Status, Description, Media, Example string
	Type                                []typeWord
	Members                             []fieldDoc // the fields, if the schema is unnamed
}

// showOpenAPI renders the OpenAPI document. Each tag has its own page, which keeps the pages small.
func showOpenAPI(v *web.Visit) (web.View, error) {
	var d openAPIDocument
	if err := v.Get(openAPIPath, nil, &d); err != nil {
		return web.View{}, err
	}
	v.SetRefreshPause(web.MaxRefreshPause)
	p := openAPIPage{About: d.Info.Description, Document: openAPIPath, Tag: v.PathValue("tag")}
	byTag := map[string][]operationDoc{}
	schemas := &schemaWriter{used: map[string]bool{}}
	for _, address := range slices.Sorted(maps.Keys(d.Paths)) {
		for _, method := range []string{"get", "head", "post", "put", "patch", "delete"} {
			o, found := d.Paths[address][method]
			if !found || len(o.Tags) == 0 {
				continue
			}
			doc := operationDoc{ID: o.OperationID, Method: strings.ToUpper(method), Path: address, Summary: o.Summary}
			byTag[o.Tags[0]] = append(byTag[o.Tags[0]], doc)
			if o.Tags[0] == p.Tag {
				p.Operations = append(p.Operations, d.withDetails(doc, &o, schemas))
			}
		}
	}
	if p.Tag != "" && p.Operations == nil {
		return web.ShowNotFound(v)
	}
	for _, name := range slices.Sorted(maps.Keys(byTag)) {
		p.Tags = append(p.Tags, openAPITag{name, byTag[name]})
	}
	p.Schemas = schemas.describeUsed(d.Components.Schemas)
	return web.View{
		Template: "openapi", Title: strings.TrimSuffix("API reference: "+p.Tag, ": "), Section: "help", Data: p,
	}, nil
}

// withDetails adds the permission, parameters, request bodies and responses of an operation to doc.
func (d *openAPIDocument) withDetails(doc operationDoc, o *openAPIOperation, schemas *schemaWriter) operationDoc {
	doc.Needs = cmp.Or(o.Description, "Requires authentication.")
	if o.Security != nil && len(*o.Security) == 0 {
		doc.Needs = "Does not require authentication."
	}
	for _, p := range o.Parameters {
		if p.Ref != "" {
			p = d.Components.Parameters[path.Base(p.Ref)]
		}
		doc.Parameters = append(doc.Parameters, fieldDoc{
			Name: p.Name, In: p.In, Required: p.Required, Type: schemas.typeOf(p.Schema), Description: p.Description,
		})
	}
	doc.Bodies = describeBody(&o.RequestBody, "", schemas)
	for _, status := range slices.Sorted(maps.Keys(o.Responses)) {
		answer := o.Responses[status]
		if answer.Ref != "" {
			answer = d.Components.Responses[path.Base(answer.Ref)]
		}
		forms := describeBody(&answer, status, schemas) // also records the schemas that the response uses
		if status == "4XX" || status == "5XX" {
			continue // the page describes error responses once for all operations
		}
		if forms == nil {
			forms = []bodyDoc{{Status: status, Description: answer.Description}}
		}
		doc.Answers = append(doc.Answers, forms...)
	}
	for _, status := range slices.Sorted(maps.Keys(o.OnRequest)) {
		answer := o.OnRequest[status]
		doc.Answers = append(doc.Answers, describeBody(&answer, status, schemas)...)
	}
	return doc
}

// describeBody returns an item for each media type of a body.
func describeBody(b *openAPIBody, status string, schemas *schemaWriter) (list []bodyDoc) {
	for _, media := range slices.Sorted(maps.Keys(b.Content)) {
		content := b.Content[media]
		var example bytes.Buffer
		_ = json.Indent(&example, content.Example, "", "  ") // without an example it stays empty
		doc := bodyDoc{
			Status:      status,
			Description: b.Description,
			Example:     example.String(),
			Type:        schemas.typeOf(content.Schema),
			Members:     schemas.members("", content.Schema),
		}
		if media != "application/json" {
			doc.Media = media
		}
		list = append(list, doc)
	}
	return list
}
