package releases

import (
	"bytes"
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"strings"

	"dormouse/bench/device"
	"dormouse/bench/device/secure"
	"dormouse/bench/device/secure/securetest"
	"dormouse/codec/coap"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/app/apptest"
	"dormouse/node/service/campaigns/rollout"
)

// imageBlocks is the size of the firmware image, in blocks of 1024 bytes.
const imageBlocks = 200

// imageBlock returns one block of the firmware image. All blocks differ, but they compress well.
func imageBlock(number int) []byte { return bytes.Repeat(fmt.Appendf(nil, "%7d\n", number), 128) }

// storeFirmwareUpdate stores a firmware package, and an update whose device has downloaded half of it in a second DTLS session.
func (v *visit) storeFirmwareUpdate() {
	var image []byte
	for number := range imageBlocks {
		image = append(image, imageBlock(number)...)
	}
	file := must[string](v.t)(v.api.UploadFile(image))
	check(v.t, v.api.Provision("puller", "puller", preSharedKey))
	puller := must[*apptest.Puller](v.t)(apptest.NewPuller(v.tunnelOfPuller(), "puller", "coaps"))
	v.t.Cleanup(func() { check(v.t, puller.Close()) })
	v.Notes["firmware update"] = v.submit(puller.ID.String(), "fwupdate meter;2.0;"+file, "")
	v.Notes["firmware download"] = must[*url.URL](v.t)(puller.URI()).Path
	v.download(0, imageBlocks/2)

	firmware := v.post(platform.ObjectsPath, `{"type":"c8y_Firmware","name":"meter"}`)
	v.post(platform.ObjectsPath+"/"+firmware+"/childAdditions", `{"type":"c8y_FirmwareBinary","c8y_Firmware":{"version":"2.0","url":%q}}`, file)
	v.watch(api.PackagesPath + "/" + firmware)
}

func (v *visit) resumeFirmwareUpdate() {
	v.download(imageBlocks/2, imageBlocks)
	v.await(v.Notes["firmware update"], fmt.Sprintf(`"bytes":%d`, imageBlocks<<10))
}

// tunnelOfPuller returns an address at which plain CoAP is carried through a new DTLS session of the device puller.
func (v *visit) tunnelOfPuller() netip.AddrPort {
	return securetest.Tunnel(v.t, v.site.DTLS, secure.Options{Identity: "puller", Key: preSharedKey})
}

// download fetches a range of the image's blocks in a new DTLS session.
func (v *visit) download(from, to int) {
	client := must[*apptest.Client](v.t)(apptest.Dial(v.tunnelOfPuller(), nil))
	defer client.Close()
	for number := from; number < to; number++ {
		response := must[*coap.Message](v.t)(client.GetBlock(v.Notes["firmware download"], coap.Block{Num: uint32(number), SZX: 6}))
		if !bytes.Equal(response.Payload, imageBlock(number)) {
			v.t.Fatalf("block %d of the firmware image has other bytes", number)
		}
	}
}

// storeSoftwareUpdate stores a software package, and its installation on a device that has not connected yet.
func (v *visit) storeSoftwareUpdate() {
	file := must[string](v.t)(v.api.UploadFile([]byte("version=2.0\nname=agent\n" + strings.Repeat("x", 2000))))
	software := platform.ObjectsPath + "/" + v.post(platform.ObjectsPath, `{"type":"c8y_Software","name":"agent"}`)
	v.post(software+"/childAdditions", `{"type":"c8y_SoftwareBinary","c8y_Software":{"version":"2.0","url":%q}}`, file)
	box := v.post(platform.RegistrationsPath, `{"endpointId":"box","securityMode":"NO_SEC"}`)
	v.Devices["box"] = Device{ID: box}
	update := v.post(platform.OperationsPath, `{"deviceId":%q,"c8y_SoftwareUpdate":[{"name":"agent","version":"2.0","action":"install"}]}`, box)
	v.Notes["software update"] = platform.OperationsPath + "/" + update
	v.watch(software+"/childAdditions", v.Notes["software update"])
}

func (v *visit) resumeSoftwareUpdate() {
	fleet := device.FleetOptions{Address: v.site.CoAP.String(), Name: "box"}
	fleet.Software.Packages = true
	v.simulate(fleet)
	v.awaitOperation(v.Notes["software update"], platform.Successful)
	v.await(platform.ObjectsPath+"/"+v.Devices["box"].ID, `"name":"agent","version":"2.0"`)
}

// storeCampaign stores a device that keeps a profile, and a paused campaign whose device has not connected yet.
func (v *visit) storeCampaign() {
	v.post(api.ProfilesPath, `{"name":"zone","values":[{"path":"/3/0/14","type":"String","value":"+05:00"}]}`)
	keeper := v.post(platform.RegistrationsPath, `{"endpointId":"keeper","securityMode":"NO_SEC"}`)
	desired := platform.DevicesPath + "/" + keeper + "/desired"
	v.do(http.MethodPut, desired, `{"profile":"zone","keep":true}`)

	late := v.post(platform.RegistrationsPath, `{"endpointId":"late","securityMode":"NO_SEC"}`)
	path := rollout.Path + "/" + v.post(rollout.Path, `{"targets":{"deviceIds":[%q]},"profile":{"name":"zone"}}`, late)
	v.post(path+"/start", "")
	v.await(path+"/devices", `"state":"asleep"`)
	v.post(path+"/pause", "") // a restore would pause it too, and raise an alarm
	v.await(path, `"state":"PAUSED"`)
	v.Notes["desired state"], v.Notes["campaign"] = desired, path
	v.watch(desired, path, path+"/devices")
}

func (v *visit) resumeCampaign() {
	v.register("keeper")
	v.await(v.Notes["desired state"], `"state":"same"`)
	v.post(v.Notes["campaign"]+"/resume", "")
	v.register("late")
	v.await(v.Notes["campaign"]+"/devices", `"state":"succeeded"`)
}
