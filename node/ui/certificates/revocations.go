package certificates

import (
	"bytes"
	"cmp"
	"net/http"
	"net/url"
	"strconv"

	"dormouse/codec/platform"
	"dormouse/node/api/access"
	"dormouse/node/service/pki"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

const revocationsPerPage = 50

type revocationsPage struct {
	certificatesHeader
	Rows      []revocationRow
	Pager     web.Pager
	CanChange bool
}

type revocationRow struct {
	Serial, Issuer string
	At             words.Moment
}

func showRevocations(v *web.Visit) (web.View, error) {
	var list platform.Page[pki.Revocation]
	query := url.Values{
		"pageSize": {strconv.Itoa(revocationsPerPage)}, "withTotalElements": {"true"},
		"currentPage": {cmp.Or(v.URL.Query().Get("page"), "1")},
	}
	if err := v.Get(pki.RevocationsPath, query, &list); err != nil {
		return web.View{}, err
	}
	p := revocationsPage{
		certificatesHeader: newCertificatesHeader(v, "No revoked certificates"), CanChange: v.Can(access.TenantAdmin),
	}
	total := list.Statistics.TotalElements
	if total > 0 {
		p.Sentence = words.Count(total, "revoked certificate")
	}
	for _, r := range list.Items {
		p.Rows = append(p.Rows, revocationRow{r.Serial, r.Issuer, v.Clock.Moment(r.Date.Time)})
	}
	number, _ := strconv.ParseInt(query.Get("currentPage"), 10, 64) // the API has already validated the number
	if number > 1 {
		p.Pager.First = v.URL.Path
	}
	if number*revocationsPerPage < total {
		p.Pager.Next = v.URL.Path + "?page=" + strconv.FormatInt(number+1, 10)
	}
	return web.View{Template: "revocations", Title: "Revocations", Section: "certificates", Data: p}, nil
}

// revokeCertificates sends the posted file or text to the API. Serial numbers entered as text are also sent as a
// file, because the API accepts a file with one serial number per line.
func revokeCertificates(v *web.Visit) (string, error) {
	data, err := formFileOrText(v)
	if err != nil {
		return "", err
	}
	if err := pki.CheckAmbiguous(data); err != nil {
		return "", web.InvalidInput("Nothing was revoked, because %v.", err)
	}
	response, err := v.API().Send(v.Context(), http.MethodPut, pki.RevocationsPath,
		http.Header{"Content-Type": {"application/pkix-crl"}}, bytes.NewReader(data))
	if err != nil {
		return "", err
	}
	return v.URL.Path, response.Body.Close()
}
