package cli

import (
	"net/http"
	"net/url"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/cmdtree"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

const tokensPath = "/service/lwm2m-agent/tokens"

func init() { registerWithoutTenant(declareTokens) }

func declareTokens(p *people) command {
	var days int
	return command{
		Use: "tokens", Short: "manage the tokens that programs log in with", Topic: cmdtree.Access,
		Long: "A program authenticates to the API by sending a token in the HTTP header Authorization: Bearer TOKEN. The dormouse " +
			"commands read a token from the environment variable DORMOUSE_TOKEN.",
		Verbs: []command{
			{Use: "list", Short: "list your tokens", Run: p.listTokens},
			{Use: "add LABEL [PERMISSION...]", Short: "create a token, and print it once", Run: func() error { return p.addToken(days) },
				Long: "By default, the token has all of your permissions. To restrict it, list the permissions that it should have, " +
					"such as inventory:read. A token cannot be used to create other tokens.",
				Flags: func(f *flagSet) { f.IntVar(&days, "days", 90, "make the token valid for `N` days, at most 366") }},
			{Use: "remove ID", Short: "revoke a token", Run: p.removeToken},
		},
	}
}

func (p *people) listTokens() error {
	return printTable(p, tokensPath, "tokens", "TOKEN\tLABEL\tENDS WITH\tEXPIRES\tPERMISSIONS", all, func(t access.TokenJSON) []string {
		return []string{t.ID, orNone(shown(t.Label)), t.Last, t.Expires.Format(time.RFC3339Nano), strings.Join(t.Permissions, " ")}
	})
}

func (p *people) addToken(days int) error {
	if days < 1 {
		return wrong("--days must be at least 1")
	}
	body := api.NewToken{Label: p.arguments[0], Expires: string(platform.AppendTime(nil, time.Now().Add(time.Duration(days)*24*time.Hour)))}
	if len(p.arguments) > 1 {
		body.Permissions = p.arguments[1:]
	}
	var made access.TokenJSON
	if err := p.ask(http.MethodPost, tokensPath, body, &made); err != nil {
		return err
	}
	if _, err := p.Out.Write([]byte(made.Token + "\n")); err != nil {
		return err
	}
	return p.say("Token %s is valid until %s. Save it now, because it will not be shown again.", made.ID, made.Expires.Format(time.RFC3339Nano))
}

func (p *people) removeToken() error {
	return p.deleteAndSay(tokensPath+"/"+url.PathEscape(p.arguments[0]), "Token %s was revoked.", shown(p.arguments[0]))
}
