package ui

import (
	"bytes"
	"cmp"
	"net/http"
	"net/url"
	"strconv"

	"dormouse/actors/access"
	"dormouse/node/internal/pki/trust"
	"dormouse/node/ui/words"
)

const revocationsPerPage = 50

func init() {
	pages["certificates/revocations"] = page{show: showRevocations, maxUpload: maxCertificateForm, actions: map[string]formAction{"revoke": revokeCertificates}}
	searchItems.add(menuItem{order: 152, name: "Revocations", address: "certificates/revocations", needs: certificatesNeed, keywords: "revoke certificate CRL serial"})
}

type revocationsPage struct {
	certificatesHeader
	Rows      []revocationRow
	Pager     listPager
	CanChange bool
}

type revocationRow struct {
	Serial, Issuer string
	At             words.Moment
}

func showRevocations(v *visit) (view, error) {
	var list struct {
		Crls       []trust.Revocation
		Statistics struct{ TotalElements int64 }
	}
	query := url.Values{"pageSize": {strconv.Itoa(revocationsPerPage)}, "withTotalElements": {"true"}, "currentPage": {cmp.Or(v.URL.Query().Get("page"), "1")}}
	if err := v.get(trust.RevocationsPath, query, &list); err != nil {
		return view{}, err
	}
	p := revocationsPage{certificatesHeader: v.certificatesHeader("No revoked certificates"), CanChange: v.can(access.TenantAdmin)}
	total := list.Statistics.TotalElements
	if total > 0 {
		p.Sentence = words.Count(total, "revoked certificate")
	}
	for _, r := range list.Crls {
		p.Rows = append(p.Rows, revocationRow{r.Serial, r.Issuer, v.clock.Moment(r.Date.Time)})
	}
	number, _ := strconv.ParseInt(query.Get("currentPage"), 10, 64) // the API has accepted it
	if number > 1 {
		p.Pager.First = v.URL.Path
	}
	if number*revocationsPerPage < total {
		p.Pager.Next = v.URL.Path + "?page=" + strconv.FormatInt(number+1, 10)
	}
	return view{template: "revocations", title: "Revocations", section: "certificates", data: p}, nil
}

// revokeCertificates sends typed serial numbers as a file too, because that may have one on each line.
func revokeCertificates(v *visit) (string, error) {
	data, err := v.formFileOrText()
	if err != nil {
		return "", err
	}
	if err := trust.CheckAmbiguous(data); err != nil {
		return "", invalidInput("Nothing was revoked, because %v.", err)
	}
	response, err := v.api().Send(v.Context(), http.MethodPut, trust.RevocationsPath, http.Header{"Content-Type": {"application/pkix-crl"}}, bytes.NewReader(data))
	if err != nil {
		return "", err
	}
	return v.URL.Path + "?saved", response.Body.Close()
}
