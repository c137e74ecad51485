package app_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
	"dormouse/node/service/campaigns/rollout"
)

// answerOf returns the body of an answer that must have the status.
func answerOf(t *testing.T, api *apptest.API, status int, method, path, body string) string {
	t.Helper()
	return string(must[apptest.Reply](t)(api.Expect(status, method, path, body)).Body)
}

func TestCampaignTakesTheRevisionThatItNames(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	plan := func(profile string) string { return `{"targets":{"filter":"*"},"profile":` + profile + `}` }
	for i, name := range []string{"east", "east", "west"} {
		profile := fmt.Sprintf(`{"name":%q,"replace":true,"values":[{"path":"/1/0/2","type":"Integer","value":%d}]}`, name, i)
		answerOf(t, n.api, http.StatusCreated, "POST", api.ProfilesPath, profile)
		wantText(t, answerOf(t, n.api, http.StatusCreated, "POST", rollout.Path, plan(`{"name":"`+name+`"}`)), fmt.Sprintf(`"revision":%d`, i+1))
	}
	for _, to := range []struct {
		status       int
		method, path string
	}{{http.StatusCreated, "POST", ""}, {http.StatusOK, "POST", "/preview"}, {http.StatusOK, "PUT", "/2"}} {
		wantText(t, answerOf(t, n.api, to.status, to.method, rollout.Path+to.path, plan(`{"name":"east","revision":1}`)), `"revision":1`)
		wantText(t, answerOf(t, n.api, to.status, to.method, rollout.Path+to.path, plan(`{"name":"west"}`)), `"revision":3`)
		for _, wrong := range []string{"3", "99"} {
			refusal := answerOf(t, n.api, http.StatusUnprocessableEntity, to.method, rollout.Path+to.path, plan(`{"name":"east","revision":`+wrong+`}`))
			wantText(t, refusal, "has no revision "+wrong)
		}
	}
	preview := answerOf(t, n.api, http.StatusOK, "POST", rollout.Path+"/preview", plan(`{"name":"east","revision":1}`))
	wantText(t, preview, `"settings":[{"path":"/1/0/2","name":"Default Minimum Period","unit":"s","value":0}]`)
	wantText(t, answerOf(t, n.api, http.StatusOK, "PUT", rollout.Path+"/1", `{"note":"the revision stays"}`), `"revision":1`)
}

func TestDeviceThatLacksAnInstanceOfTheProfileDoesNotFit(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	lacking := n.object(t, n.device(t, "meter")).ID.String()
	unseen := caller{t, n.api}.post(registrations, `{"endpointId":"new","securityMode":"NO_SEC"}`) // it may have any instance
	answerOf(t, n.api, http.StatusCreated, "POST", api.ProfilesPath, `{"name":"p","values":[{"path":"/30000/7/1","type":"Integer","value":1}]}`)
	plan := fmt.Sprintf(`{"targets":{"deviceIds":[%q,%q]},"profile":{"name":"p","keep":true},"canary":{"devices":1}}`, lacking, unseen)
	const reason = "The device does not have the object instance /30000/7, which the profile requires."
	wantText(t, answerOf(t, n.api, http.StatusOK, "POST", rollout.Path+"/preview", plan), `"fit":1`, `{"reason":"`+reason+`","count":1}`)

	answerOf(t, n.api, http.StatusCreated, "POST", rollout.Path, plan)
	typed(t, n)(cli.Done, "", "campaigns", "start", "1")
	check(t, apptest.Eventually(func() error {
		if shown := answerOf(t, n.api, http.StatusOK, "GET", rollout.Path+"/1", ""); !strings.Contains(shown, `"name":"Canary"`) {
			return fmt.Errorf("the devices are not looked up: %s", shown)
		}
		return nil
	}))
	wantText(t, answerOf(t, n.api, http.StatusOK, "GET", rollout.Path+"/1/devices?wave=0", ""), unseen)
	wantText(t, answerOf(t, n.api, http.StatusOK, "GET", rollout.Path+"/1/devices?state=skipped", ""), lacking, reason)
}
