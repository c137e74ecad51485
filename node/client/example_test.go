package client_test

import (
	"context"
	"fmt"
	"log"
	"time"

	"dormouse/node/client"
)

// This example adds a device, reads one of its resources, and lists its measurements.
func Example() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	c, err := client.New(client.Config{URL: nodeURL, User: "management/admin", Password: password})
	if err != nil {
		log.Fatal(err)
	}

	id, err := c.AddDevice(ctx, client.NewDevice{Endpoint: "thermometer-1"})
	if err != nil {
		log.Fatal(err)
	}
	device := switchOn("thermometer-1") // a simulated device, which now registers
	defer device.Close()

	op, err := c.CreateOperation(ctx, id, client.Request{Command: "read /3303/0/5700"})
	if err != nil {
		log.Fatal(err)
	}
	if op, err = c.WaitForOperation(ctx, op.ID); err != nil {
		log.Fatal(err)
	}
	fmt.Println(op.Status, string(op.Results[0].Values))

	// The tenant's device type makes a measurement of that resource.
	for m, err := range c.Measurements(ctx, client.MeasurementFilter{DeviceID: id}) {
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(m.Type, m.Values[0].Number, m.Values[0].Unit)
	}
	// Output:
	// SUCCESSFUL {"/3303/0/5700":21.5}
	// c8y_Temperature 21.5 C
}
