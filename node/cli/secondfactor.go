package cli

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/human"
	"dormouse/node/service/login"
)

func init() { registerWithoutTenant(declareSecondFactor) }

func declareSecondFactor(inv *invocation) command {
	return command{
		Use: "second-factor", Short: "protect your login with codes from an authenticator app", Topic: cmdtree.Access,
		Long: "Once you have a second factor, each command asks for a code, or reads it from " + CodeVariable + ". A code works " +
			"only once, so create a token for further commands: dormouse tokens add LABEL. See docs/logins.md.",
		Verbs: []command{
			{Use: "enrol", Short: "generate a secret for the app, and print it", Run: inv.enrolFactor},
			{Use: "confirm CODE", Short: "put the secret into effect, and print your recovery codes", Run: inv.confirmFactor},
			{Use: "show", Short: "show whether you have a second factor", Run: inv.showFactor},
			{Use: "list", Short: "show which users of your tenant have one", Run: inv.listFactors, Flags: inv.tenantFlag},
			{Use: "remove", Short: "remove your second factor", Run: inv.removeFactor},
		},
	}
}

func (inv *invocation) enrolFactor() error {
	var e login.Enrolment
	err := inv.ask(http.MethodPost, login.FactorPath, nil, &e)
	if err != nil {
		return err
	}
	rows, err := e.QRCode()
	if _, typed := inv.terminal(); typed && err == nil {
		printQRCode(inv.Err, rows)
	}
	fmt.Fprintln(inv.Out, e.Secret)
	return inv.say("Add this secret to your authenticator app, and then run: %s\n"+
		"From then on, programs that use your password will need a token.", inv.hint("second-factor confirm", "CODE"))
}

// printQRCode draws two rows in each line. It draws the light modules, as a terminal with a dark background needs it.
func printQRCode(out io.Writer, rows [][]bool) {
	shapes := map[[2]bool]string{{false, false}: "█", {false, true}: "▀", {true, false}: "▄", {true, true}: " "}
	for y := 0; y+1 < len(rows); y += 2 {
		var line strings.Builder
		for x := range rows[y] {
			line.WriteString(shapes[[2]bool{rows[y][x], rows[y+1][x]}])
		}
		fmt.Fprintln(out, line.String())
	}
}

func (inv *invocation) confirmFactor() error {
	password, err := inv.api.password()
	if err != nil {
		return err
	}
	var recovery login.RecoveryCodes
	err = inv.ask(http.MethodPost, login.ConfirmFactorPath, login.FactorConfirmation{Password: password, Code: inv.arguments[0]}, &recovery)
	if err != nil {
		return err
	}
	fmt.Fprintln(inv.Out, strings.Join(recovery.Codes, "\n"))
	return inv.say("Your second factor is in effect. Save these recovery codes, because they will not be shown again. Each works once.\n" +
		"Your browser sessions have ended, but your tokens stay valid.")
}

func (inv *invocation) showFactor() error {
	var status login.FactorStatus
	err := inv.ask(http.MethodGet, login.FactorPath, nil, &status)
	if err != nil {
		return err
	}
	text := "You have no second factor."
	if status.Enrolled {
		text = fmt.Sprintf("You have had a second factor since %s, and have %s.",
			status.Since.UTC().Format(time.DateOnly), human.Count(int64(status.RecoveryCodes), "unused recovery code"))
	}
	return inv.printResult(status, func() error {
		_, err := fmt.Fprintln(inv.Out, text)
		return err
	})
}

func (inv *invocation) listFactors() error {
	path, err := inv.users()
	if err != nil {
		return err
	}
	type userFactor struct {
		User         string             `json:"userName"`
		SingleSignOn bool               `json:"singleSignOn"`
		Factor       login.FactorStatus `json:"secondFactor"`
	}
	var factors []userFactor
	rows := [][]string{{"USER", "SECOND FACTOR"}}
	for u, err := range listed[platform.User](inv.api, path, url.Values{}, platform.UsersList, all) {
		var status login.FactorStatus
		if err == nil {
			err = inv.ask(http.MethodGet, path+"/"+url.PathEscape(u.Name)+"/secondFactor", nil, &status)
		}
		if err != nil {
			return err
		}
		since := "none"
		if u.SingleSignOn != nil {
			since = "left to single sign-on"
		}
		if status.Enrolled {
			since = "since " + status.Since.UTC().Format(time.DateOnly)
		}
		factors = append(factors, userFactor{u.Name, u.SingleSignOn != nil, status})
		rows = append(rows, []string{shown(u.Name), since})
	}
	return printList(inv, factors, rows)
}

func (inv *invocation) removeFactor() error {
	password, err := inv.api.password()
	if err != nil {
		return err
	}
	return inv.askAndSay(http.MethodPost, login.RemoveFactorPath, login.FactorConfirmation{Password: password}, "Your second factor was removed.")
}

func (inv *invocation) resetFactor() error {
	path, err := inv.user()
	if err != nil {
		return err
	}
	return inv.deleteAndSay(path+"/secondFactor", "The second factor of %s was removed, and the user's sessions have ended.", shown(inv.arguments[0]))
}
