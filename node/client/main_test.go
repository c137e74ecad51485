package client_test

import (
	"context"
	"errors"
	"log"
	"net/http"
	"os"
	"strings"
	"testing"

	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/client"
	"dormouse/node/config"
	"dormouse/persistence/store"
)

const password = apptest.AdminPassword

// All tests share one real node.
var (
	node    *app.App
	nodeURL string
	admin   *client.Client
)

const thermometer = `<LWM2M><Object ObjectType="MODefinition"><Name>Temperature</Name><ObjectID>3303</ObjectID>
<MultipleInstances>Multiple</MultipleInstances><Resources>
<Item ID="5700"><Name>Sensor Value</Name><Operations>R</Operations><Type>Float</Type></Item>
</Resources></Object></LWM2M>`

func TestMain(m *testing.M) {
	data := must(os.MkdirTemp("", "client"))
	c := config.Default()
	c.Data, c.HTTP, c.CoAP, c.CoAPS = data, "127.0.0.1:0", []string{"127.0.0.1:0"}, []string{"127.0.0.1:0"}
	c.BootstrapCoAP, c.BootstrapCoAPS = c.CoAP, c.CoAPS
	c.AdminPassword, c.ReadAfterRegister = password, false
	c.Cache, c.LowSpace, c.FullSpace = 8<<20, 2, 1
	node = must(app.New(c, app.Options{Store: func(o *store.Options) { o.MemTableBytes, o.BallastBytes = 4<<20, -1 }}))
	check(node.Start())
	nodeURL = "http://" + node.HTTP().String()
	admin = must(client.New(client.Config{URL: nodeURL, User: "management/admin", Password: password}))

	ctx := context.Background()
	check(must(admin.Send(ctx, http.MethodPost, api.ProtocolsPath, http.Header{"content-type": {"application/xml"}}, strings.NewReader(thermometer))).Body.Close())
	mapping := map[string]any{"measurement": map[string]string{"type": "c8y_Temperature", "series": "c8y_Temperature.T", "unit": "C"}}
	check(admin.Do(ctx, http.MethodPut, api.ProtocolsPath+"/3303/resources/5700", mapping, nil))

	m.Run()
	if err := errors.Join(node.Stop(), os.RemoveAll(data)); err != nil {
		log.Fatal(err)
	}
}

// switchOn starts a simulated device and registers it.
func switchOn(endpoint string) *apptest.Device {
	d := must(apptest.NewDevice(node.CoAP()[0], endpoint))
	check(d.Register())
	return d
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}
