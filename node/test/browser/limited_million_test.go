package browser

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/ui"
)

// The fleet of TestLimitedUserAmongAMillion is spread evenly over all streets of all districts.
const (
	districts          = 10
	streetsPerDistrict = 20
)

// TestLimitedUserAmongAMillion prints the response times of pages among FLEET devices, for a user who is limited
// to one of ten districts and for an unlimited user. The limited user's pages must take less than a second.
func TestLimitedUserAmongAMillion(t *testing.T) {
	devices, err := strconv.Atoi(os.Getenv("FLEET"))
	if err != nil {
		t.Skip("make limited-million measures this")
	}
	n, _, _ := startFleet(t, devices, devices)
	district, members := assignToStreets(t, n, allDeviceIDs(t, n, devices))
	const password = "a password for one district"
	n.expect(t, http.StatusCreated, http.MethodPost, "/user/management/users",
		`{"userName":"ann","password":"`+password+`","accessRoles":["operator"],"deviceGroups":["`+district+`"]}`)
	limited, unlimited := readerAs(t, n, "ann", password), reader(t, n)
	waitFor(t, 4*patience, func() error {
		var census api.Census
		err := json.Unmarshal([]byte(limited.text(t, platform.DevicesPath+"/count")), &census)
		if err != nil || !census.Gaps.None() || census.Total != int64(members) {
			return fmt.Errorf("the limited user counts %d of %d devices (%v)", census.Total, members, err)
		}
		return nil
	})

	fmt.Printf("%24s%27s\n", fmt.Sprint("limited to ", members), fmt.Sprint("all ", devices))
	fmt.Println("   first  median slowest      first  median slowest, in ms")
	for _, page := range []string{"devices", "devices?q=sort:next", "devices?q=load-77", "map", "map?bbox=0,47,21,55&zoom=6", "groups", "alarms"} {
		first, median, slowest := limited.times(t, ui.Root+page)
		fmt.Printf("%8.0f%8.0f%8.0f", first, median, slowest)
		if median > 1000 {
			t.Errorf("%s takes %.0f ms for the limited user", page, median)
		}
		first, median, slowest = unlimited.times(t, ui.Root+page)
		fmt.Printf("%11.0f%8.0f%8.0f    %s\n", first, median, slowest, ui.Root+page)
	}
}

// allDeviceIDs waits until the search finds the expected number of devices, and returns their IDs.
func allDeviceIDs(t *testing.T, n *node, expected int) (all []string) {
	waitFor(t, 4*patience, func() error {
		var census api.Census
		if n.readJSON(t, platform.DevicesPath+"/count", &census); census.Total != int64(expected) {
			return fmt.Errorf("%d of %d devices are counted", census.Total, expected)
		}
		return nil
	})
	for query := (url.Values{"q": {"sort:name"}, "pageSize": {"2000"}}); ; {
		var found api.Found
		n.readJSON(t, platform.DevicesPath+"?"+query.Encode(), &found)
		for _, d := range found.Devices {
			all = append(all, d.ID)
		}
		if found.Cursor == "" {
			return all
		}
		query.Set("cursor", found.Cursor)
	}
}

// assignToStreets creates the districts with their streets, and puts each device into one street. It returns
// the ID of the first district and the number of its devices.
func assignToStreets(t *testing.T, n *node, devices []string) (firstDistrict string, members int) {
	create := func(path, name, kind string) string {
		var group struct{ ID string }
		body := fmt.Sprintf(`{"name":%q,"type":%q,"c8y_IsDeviceGroup":{}}`, name, kind)
		if err := json.Unmarshal([]byte(n.expect(t, http.StatusCreated, http.MethodPost, path, body)), &group); err != nil {
			t.Fatal(err)
		}
		return group.ID
	}
	childrenOf := func(group string) string { return platform.ObjectsPath + "/" + group + "/childAssets" }
	var streets []string
	for d := range districts {
		district := create(platform.ObjectsPath, fmt.Sprint("District ", d), "c8y_DeviceGroup")
		for s := range streetsPerDistrict {
			streets = append(streets, create(childrenOf(district), fmt.Sprintf("Street %d-%d", d, s), "c8y_DeviceSubgroup"))
		}
		if d == 0 {
			firstDistrict = district
		}
	}
	var work errgroup.Group
	work.SetLimit(100) // concurrent requests share commits
	for i, street := range streets {
		share := devices[len(devices)*i/len(streets) : len(devices)*(i+1)/len(streets)]
		if i < streetsPerDistrict {
			members += len(share)
		}
		work.Go(func() error {
			for some := range slices.Chunk(share, 50) {
				body := `{"references":[{"managedObject":{"id":"` + strings.Join(some, `"}},{"managedObject":{"id":"`) + `"}}]}`
				if _, err := n.Expect(http.StatusCreated, http.MethodPost, childrenOf(street), body); err != nil {
					return err
				}
			}
			return nil
		})
	}
	if err := work.Wait(); err != nil {
		t.Fatal(err)
	}
	return firstDistrict, members
}
