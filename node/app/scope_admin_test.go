package app_test

import (
	"html"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"dormouse/internal/testkit/suite"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
)

func TestCommandsLimitUsers(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newScopeWorld(t)
	run := typed(t, d.nodes[0])
	for _, c := range []struct {
		line   string
		status int
		want   string
	}{
		{"users add bob reader --group Harbour --group Southland/South --generate", cli.Done, "was created"},
		{"users list", cli.Done, "operator, limited to Southland/North "},
		{"users scope bob", cli.Done, "Southland/North/Harbour"},
		{"users scope bob " + d.id["South"], cli.Done, "The user bob is limited to Southland/South."},
		{"users scope bob West", cli.Failed, "There is no group “West”"},
		{"users roles bob device-admin", cli.Failed, "can be a reader or an operator"},
		{"users scope bob --none", cli.Done, "The user bob is limited to no group."},
		{"users scope bob --all", cli.Done, "The user bob sees all devices of the tenant."},
		{"users add eve reader --group West --generate", cli.Failed, "There is no group “West”"},
		{"users scope eve", cli.Failed, "There is no user"},
	} {
		if out, told := run(c.status, "", strings.Fields(c.line)...); !strings.Contains(out+told, c.want) {
			t.Errorf("dormouse %s:\n%s%swant %s", c.line, out, told, c.want)
		}
	}
}

func TestLimitedUserCanShowHerDevice(t *testing.T) {
	t.Parallel()
	d := newScopeWorld(t)
	environment := map[string]string{
		cli.APIVariable: d.nodes[0].api.Base, cli.UserVariable: "ann", cli.PasswordVariable: annsWord,
	}
	for _, device := range []string{"n1", "g"} {
		var out strings.Builder
		system := cli.System{Out: &out, Err: &out, Getenv: func(name string) string { return environment[name] }}
		if status := cli.Run("devices", []string{"show", device}, system); status != cli.Done {
			t.Errorf("devices show %s ends with %d: %s", device, status, &out)
		}
		wantText(t, out.String(), `endpointId: "`+device+`"`)
	}
}

var hiddenInput = regexp.MustCompile(`<input type="hidden" name="(proof|was|devicesBefore)" value="([^"]*)"`)

func TestPagesLimitUsers(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newScopeWorld(t)
	browser := signInToPages(t, d.nodes[0], "admin", apptest.AdminPassword)
	read := func(r *http.Response, err error) string {
		check(t, err)
		defer r.Body.Close()
		return string(must[[]byte](t)(io.ReadAll(r.Body)))
	}
	const add, save = "do=add&name=bob&role=reader&password=a+word+that+nobody+guesses&", "do=save&role=reader&enabled=yes&"
	for _, c := range []struct{ page, form, want, stored string }{
		{"people", add + "devices=all&deviceGroups=North", "but chosen “All devices”", ""},
		{"people", add + "devices=groups&deviceGroups=West", "There is no group “West”", ""},
		{"people", add + "devices=groups&deviceGroups=+harbour%0D%0A%0D%0A", "Limited to Southland/North/Harbour", `["` + d.id["Harbour"] + `"]`},
		{"people/users/bob", save + "devices=groups&deviceGroups=", "Limited to no group", `[]`},
		{"people/users/bob", save + "devices=groups&deviceGroups=&firstName=Bob", "Limited to no group", `[]`},
		{"people/users/bob", save + "devices=groups&deviceGroups=South", "Limited to Southland/South", `["` + d.id["South"] + `"]`},
		{"people/users/bob", save + "devices=all&deviceGroups=Southland/South", "The user bob has been changed.", `null`},
	} {
		address, form := d.admin.Base+"/ui/"+c.page, must[url.Values](t)(url.ParseQuery(c.form))
		for _, m := range hiddenInput.FindAllStringSubmatch(read(browser.Get(address)), -1) {
			form.Set(m[1], html.UnescapeString(m[2]))
		}
		if page := read(browser.PostForm(address, form)); !strings.Contains(page, c.want) {
			t.Errorf("%s: the page lacks %q:\n%s", c.form, c.want, page)
		}
		if c.stored == "" {
			d.do(http.StatusNotFound, "GET", usersPath+"/bob", "")
		} else if bob := d.do(http.StatusOK, "GET", usersPath+"/bob", ""); !strings.Contains(bob, `"deviceGroups":`+c.stored) {
			t.Errorf("%s: the user is %s", c.form, bob)
		}
	}
}
