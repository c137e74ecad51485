package users

import (
	"fmt"
	"net/http"
	"strings"

	"dormouse/node/service/login"
	"dormouse/node/ui/web"
)

// factorPage has no menus, because a user who must still enrol may see nothing else.
type factorPage struct {
	login.FactorStatus
	login.Enrolment // set between the two steps of an enrolment

	QRPath   string // the dark modules, as an SVG path
	QRSize   int
	NewCodes string // shown once
	Problem  string
}

func showFactor(v *web.Visit) (web.View, error) {
	p := factorPage{NewCodes: v.Secret}
	if v.FormError != nil {
		p.Problem = v.FormError.Message
	}
	err := v.Get(login.FactorPath, nil, &p.FactorStatus)
	if err == nil && !p.Enrolled && v.PostForm.Has("uri") {
		p.Enrolment = login.Enrolment{Secret: v.PostForm.Get("secret"), URI: v.PostForm.Get("uri")}
		err = p.drawQRCode()
	}
	if err != nil {
		p.Problem = web.AsError(err).Message
	}
	return web.View{Template: "second-factor", Title: "Second factor", Section: "me", Data: p}, nil
}

func (p *factorPage) drawQRCode() error {
	rows, err := p.QRCode()
	var path strings.Builder
	for y, row := range rows {
		for x, isDark := range row {
			if isDark {
				fmt.Fprintf(&path, "M%d %dh1v1h-1z", x, y)
			}
		}
	}
	p.QRPath = path.String()
	p.QRSize = len(rows)
	return err
}

func enrolFactor(v *web.Visit) (string, error) {
	var e login.Enrolment
	err := v.Do(http.MethodPost, login.FactorPath, nil, &e)
	if err != nil {
		return "", err
	}
	v.PostForm.Set("secret", e.Secret)
	v.PostForm.Set("uri", e.URI)
	return "", web.ErrShowFormAgain
}

func confirmFactor(v *web.Visit) (string, error) {
	var recovery login.RecoveryCodes
	err := v.Do(http.MethodPost, login.ConfirmFactorPath, login.FactorConfirmation{Password: v.PostFormValue("password"), Code: v.FormText("code")}, &recovery)
	if err != nil {
		return "", err
	}
	v.Secret = strings.Join(recovery.Codes, "\n")
	return "", web.ErrShowFormAgain
}

func removeFactor(v *web.Visit) (string, error) {
	return "", v.Do(http.MethodPost, login.RemoveFactorPath, login.FactorConfirmation{Password: v.PostFormValue("password")}, nil)
}
