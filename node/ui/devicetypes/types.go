package devicetypes

import (
	"net/url"
	"strconv"

	"dormouse/internal/domain/devicetype"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/objectview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// typesPerPage is how many types a page of the list has.
const typesPerPage = 200

// typesPage is the list of device types.
type typesPage struct {
	Sentence, About string
	CanAdd          bool
	File            *uploadPreview // the preview of uploaded files, or nil
	Rows            []objectview.TypeRow
	Registry        []deviceview.OfferGroup
	Next            string // address of the next page
}

// showTypes lists one page of device types. After an upload it adds the preview of the file.
func showTypes(v *web.Visit) (web.View, error) {
	query := web.NonEmptyQuery("pageSize", strconv.Itoa(typesPerPage), "cursor", v.URL.Query().Get("after"))
	list, cursor, err := web.GetListPage[devicetype.SummaryJSON](v, api.ProtocolsPath, "deviceProtocols", query)
	if err != nil {
		return web.View{}, err
	}
	p := typesPage{CanAdd: v.Can(access.ProtocolWrite), Rows: objectview.TypeRows(list, v.Clock)}
	if p.CanAdd {
		p.Registry = deviceview.RegistryOffers()
	}
	if len(list) == typesPerPage && cursor != "" {
		p.Next = web.Root + "types?after=" + url.QueryEscape(cursor)
	}
	p.Sentence = "Device types"
	p.About = "A device type defines an LwM2M object, and maps its values to measurements, events and alarms."
	if v.URL.Query().Get("after") == "" && p.Next == "" {
		p.Sentence = typeListHeadline(p.Rows)
	}
	if v.PostFormValue("packed") != "" {
		p.File, err = previewUpload(v)
	}
	return web.View{Template: "types", Title: "Device types", Section: "types", Data: p}, err
}

// typeListHeadline says how many device types there are, and how many of them have a mapping.
func typeListHeadline(rows []objectview.TypeRow) string {
	used := 0
	for i := range rows {
		if !rows[i].Idle {
			used++
		}
	}
	s := words.Count(int64(len(rows)), "device type")
	switch used {
	case 0:
		return s + ", none with mappings yet"
	case 1:
		return s + ", 1 with mappings"
	}
	return s + ", " + words.Number(int64(used)) + " with mappings"
}
