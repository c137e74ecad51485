package client

import (
	"context"
	"encoding/hex"
	"iter"
	"maps"
	"net/http"

	"dormouse/codec/platform"
)

// NewDevice describes a device to add.
type NewDevice struct {
	Endpoint string // the endpoint name that the device registers with; required
	Name     string // the default is Endpoint
	// PSKIdentity and PSK make the device use DTLS. Without them it uses plain CoAP.
	PSKIdentity string
	PSK         []byte
	// Fields holds additional fields of the request, under their JSON names from docs/device-fields.md.
	// They take precedence over the struct fields above.
	Fields map[string]any
	// IdempotencyKey, if set, makes it safe to repeat the call.
	IdempotencyKey string
}

// AddDevice adds a device so that it is allowed to register, and returns its ID. It fails with status
// 409 if the endpoint name or the PSK identity is already in use.
func (c *Client) AddDevice(ctx context.Context, d NewDevice) (id string, err error) {
	security := map[string]string{"securityMode": "NO_SEC"}
	if d.PSKIdentity != "" || d.PSK != nil {
		security = map[string]string{"securityMode": "PSK", "lwm2mPskId": d.PSKIdentity, "lwm2mPskKey": hex.EncodeToString(d.PSK)}
	}
	body := map[string]any{"endpointId": d.Endpoint, "serverSecurity": security}
	if d.Name != "" {
		body["name"] = d.Name
	}
	maps.Copy(body, d.Fields)
	added, err := call[platform.Source](ctx, c, http.MethodPost, platform.RegistrationsPath, d.IdempotencyKey, body)
	if err != nil {
		return "", err
	}
	return added.ID, nil
}

// DeviceID returns the ID of the device with the given endpoint name. It fails with status 404 if there
// is no such device.
func (c *Client) DeviceID(ctx context.Context, endpoint string) (string, error) {
	var found platform.ExternalIDJSON
	err := c.Get(ctx, platform.ExternalIDAddress(platform.Serial, endpoint), nil, &found)
	return found.Object.ID, err
}

// Device reads a device by its ID.
func (c *Client) Device(ctx context.Context, id string) (*Device, error) {
	return call[Device](ctx, c, http.MethodGet, itemPath(platform.ObjectsPath, id)+"?withChildren=false", "", nil)
}

// DeviceFilter selects devices for Client.Devices. An empty field does not restrict the result.
type DeviceFilter struct {
	Type string
	Text string // a case-insensitive prefix of the name, the type or a text fragment
}

// Devices lists the LwM2M devices that match the filter.
func (c *Client) Devices(ctx context.Context, f DeviceFilter) iter.Seq2[*Device, error] {
	return List[*Device](ctx, c, platform.ObjectsPath, "managedObjects", queryOf(map[string]string{
		"fragmentType": "lwm2mEndpoint", "withChildren": "false", "type": f.Type, "text": f.Text,
	}))
}

// DeleteDevice deletes a device by its ID, with its keys, measurements, events and alarms.
func (c *Client) DeleteDevice(ctx context.Context, id string) error {
	return c.Do(ctx, http.MethodDelete, itemPath(platform.ObjectsPath, id), nil, nil)
}

// The types of a device. A Device is the managed object (inventory entry) of a device.
type (
	Device       = platform.ManagedObjectJSON
	Hardware     = platform.Hardware
	Firmware     = platform.Firmware
	Registration = platform.Registration
	Observation  = platform.Observation
	EndDevice    = platform.EndDevice
)
