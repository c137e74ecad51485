package admin_test

import (
	"fmt"
	"slices"
	"sync"
	"testing"

	"dormouse/node/api"
)

func TestSimultaneousSavesOfAProfile(t *testing.T) {
	w, _ := inhabited(t, "POST "+api.ProfilesPath)
	const body = `{"name":"pump","replace":%t,"values":[{"path":"/1/0/1","type":"Integer","value":60}]}`
	statuses := make([]int, 4)
	var saving sync.WaitGroup
	for i := range statuses {
		saving.Go(func() { statuses[i] = w.do("POST", api.ProfilesPath, fmt.Sprintf(body, false)).status })
	}
	saving.Wait()
	if slices.Sort(statuses); !slices.Equal(statuses, []int{201, 409, 409, 409}) {
		t.Errorf("answered %v, want one success", statuses)
	}
	w.want(201, "POST", api.ProfilesPath, fmt.Sprintf(body, true))
}
