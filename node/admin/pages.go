package admin

import "net/http"

// What the OpenAPI document says of each method, by method and pattern of its resource. A
// resource without a page fails the test of the document, and so does a page without one.

// Parameters that go together.
const (
	paged     = "currentPage pageSize cursor withTotalPages withTotalElements "
	choosing  = "query q type owner fragmentType text ids onlyRoots childAssetId childDeviceId childAdditionId "
	viewing   = "withParents withGroups withChildren withChildrenCount skipChildrenNames "
	asked     = "deviceId agentId status fragmentType dateFrom dateTo revert "
	inventory = "/inventory/managedObjects"
	agent     = "/service/lwm2m-agent"
)

// form is the schema of an upload.
var form = tree{"type": "object", "required": []string{"file"}, "properties": tree{
	"file":   tree{"type": "string", "contentMediaType": "application/octet-stream", "description": "The bytes. This part may come first."},
	"object": tree{"type": "string", "contentMediaType": "application/json", "description": "The managed object: name, type and fragments."},
}}

var pages = merged(overviewPages, processPages, doctorPages, inventoryPages, devicePages, bulkOperationPages, defaultsPages, telemetryPages, protocolPages, decoderPages, comparePages, cancelFirmwarePages, packagePages, peoplePages, nodePages, relationPages())

func merged(all ...map[string]page) map[string]page {
	list := map[string]page{}
	for _, some := range all {
		for name, p := range some {
			list[name] = p
		}
	}
	return list
}

var inventoryPages = map[string]page{
	"GET /inventory":                                      {does: "Where the inventory is", answer: "Object"},
	"GET /identity":                                       {does: "Where external IDs are", answer: "Object"},
	"GET " + inventory:                                    {does: "List managed objects: devices and others", query: paged + choosing + viewing, answer: "managedObjects:ManagedObject"},
	"POST " + inventory:                                   {does: "Make a managed object that is no device", body: "ObjectChange", example: `{"name":"Plant","type":"c8y_DeviceGroup","c8y_IsDeviceGroup":{}}`, status: http.StatusCreated, answer: "ManagedObject"},
	"GET " + inventory + "/count":                         {does: "Count managed objects", query: choosing, answer: "Count"},
	"GET " + inventory + "/{id}":                          {does: "Show a managed object", query: viewing, answer: "ManagedObject"},
	"PUT " + inventory + "/{id}":                          {does: "Merge fragments into a managed object; null removes one", body: "ObjectChange", example: `{"name":"Hall 3","c8y_Notes":null}`, answer: "ManagedObject"},
	"DELETE " + inventory + "/{id}":                       {does: "Delete a managed object; a device with all that it has", query: "cascade forceCascade withDeviceUser"},
	"GET /inventory/binaries":                             {does: "List managed objects with files", query: paged + "type owner text ids onlyRoots childAssetId childDeviceId childAdditionId", answer: "managedObjects:ManagedObject"},
	"POST /inventory/binaries":                            {does: "Store a file", form: tree{"multipart/form-data": form}, status: http.StatusCreated, answer: "ManagedObject"},
	"GET /inventory/binaries/{id}":                        {does: "Load a file, or a range of it", text: "*/*"},
	"PUT /inventory/binaries/{id}":                        {does: "Store another file in its place", form: tree{"*/*": tree{}}, status: http.StatusCreated, answer: "ManagedObject"},
	"DELETE /inventory/binaries/{id}":                     {does: "Delete a file with its managed object"},
	"GET /identity/globalIds/{id}/externalIds":            {does: "List the external IDs of a managed object", answer: "ExternalIDs"},
	"POST /identity/globalIds/{id}/externalIds":           {does: "Give a managed object an external ID", body: "NewExternalID", example: `{"externalId":"4711","type":"inventory_number"}`, status: http.StatusCreated, answer: "ExternalID"},
	"GET /identity/externalIds/{type}/{externalId...}":    {does: "Find a managed object by an external ID; a device has its endpoint name as c8y_Serial", answer: "ExternalID"},
	"DELETE /identity/externalIds/{type}/{externalId...}": {does: "Take an external ID away"},
}

// relationPages are those of parents and children, which are alike.
func relationPages() map[string]page {
	list := map[string]page{}
	for child, parents := range map[string]string{"childAssets": "assetParents", "childDevices": "deviceParents", "childAdditions": "additionParents"} {
		at := inventory + "/{id}/"
		list["GET "+at+parents] = page{does: "List the " + parents + " of a managed object", query: paged + choosing + viewing, answer: "references:Reference"}
		list["GET "+at+child] = page{does: "List the " + child + " of a managed object", query: paged + choosing + viewing, answer: "references:Reference"}
		list["POST "+at+child] = page{does: "Add to the " + child + ": one managed object, several, or a new one", body: "NewChild",
			example: `{"name":"Hall 3"}`, status: http.StatusCreated, answer: "Object"}
		list["DELETE "+at+child+"/{child}"] = page{does: "Remove a managed object from the " + child + "; it stays"}
	}
	return list
}

var devicePages = map[string]page{
	"GET /devicecontrol":                    {does: "Where operations are", answer: "Object"},
	"GET /devicecontrol/operations":         {does: "List operations", query: paged + asked + "bulkOperationId", answer: "operations:Operation"},
	"POST /devicecontrol/operations":        {does: "Ask something of a device; it is done when the device listens", body: "NewOperation", example: `{"deviceId":"1099511627777","c8y_Command":{"text":"read /3/0/0"}}`, status: http.StatusCreated, answer: "Operation"},
	"DELETE /devicecontrol/operations":      {does: "Delete the operations that match; active ones end first", query: asked},
	"GET /devicecontrol/operations/{id}":    {does: "Show an operation with its result", answer: "Operation"},
	"PUT /devicecontrol/operations/{id}":    {does: "Cancel an operation; of a device that speaks no LwM2M, say what became of it", body: "OperationChange", example: `{"status":"FAILED","failureReason":"cancelled"}`, answer: "Operation"},
	"DELETE /devicecontrol/operations/{id}": {does: "Delete an operation; an active one ends first"},
	"GET /event":                            {does: "Where events are", answer: "Object"},
	"GET " + agent + "/connector":           {does: "Tell the ID of the tenant's connector device", answer: "Object"},
	"GET " + agent + "/refusals":            {does: "List the last hundred devices that were refused, of all nodes, with the reason; strangers are shown to management", answer: "Refusals"},
	"GET " + agent + "/devices":             {does: "Find devices by filter words, the next check-in first and late ones before it", query: "q pageSize cursor", answer: "FoundDevices"},
	"GET " + agent + "/devices/count":       {does: "Count devices by state, type, firmware, hardware, cell and group", query: "q", answer: "DeviceCount"},
	"GET " + agent + "/devices/{id}/values": {does: "List the last values of a device", query: paged + "path", answer: "values:Value"},

	"GET " + agent + "/credentials":                                 {does: "List pre-shared keys, without the keys", query: paged, answer: "credentials:Credentials"},
	"POST " + agent + "/credentials":                                {does: "Give an endpoint a pre-shared key", body: "NewCredentials", example: `{"endpointId":"urn:imei:1","lwm2mPskId":"one","lwm2mPskKey":"000102030405060708090a0b0c0d0e0f"}`, status: http.StatusCreated, answer: "Credentials"},
	"POST " + agent + "/credentials/rotate":                         {does: "Give a new key, good beside the old one until it is used: one in the body, or those of the devices that the parameters choose", query: paged + choosing, body: "NewCredentials", example: `{"endpointId":"urn:imei:1","lwm2mPskKey":"0f0102030405060708090a0b0c0d0e0f"}`, answer: "Object"},
	"GET " + agent + "/credentials/{endpointId...}":                 {does: "Show the identity of an endpoint", answer: "Credentials"},
	"PUT " + agent + "/credentials/{endpointId...}":                 {does: "Replace the key of an endpoint", body: "NewCredentials", example: `{"lwm2mPskId":"one","lwm2mPskKey":"ff0102030405060708090a0b0c0d0e0f"}`, answer: "Credentials"},
	"DELETE " + agent + "/credentials/{endpointId...}":              {does: "Take the key of an endpoint away, and end its session"},
	"GET " + agent + "/deviceRegistration":                          {does: "List the registrations of devices", query: paged, answer: "deviceRegistrations:Registration"},
	"POST " + agent + "/deviceRegistration":                         {does: "Register a device; the fields are those of the metadata. With dryRun the answer is 200 and has all faults", query: "dryRun", body: "Object", example: `{"endpointId":"urn:imei:2","securityMode":"NO_SEC"}`, status: http.StatusCreated, answer: "Registration"},
	"GET " + agent + "/deviceRegistration/metadata":                 {does: "The fields of a registration, as a JSON Schema", answer: "Object"},
	"GET " + agent + "/deviceRegistration/template":                 {does: "A CSV file to fill in", query: "kind", text: "text/csv"},
	"GET " + agent + "/deviceRegistration/bulk":                     {does: "Export all devices as a file that can be uploaded; with their keys for a platform-admin", query: "keys", text: "text/csv"},
	"POST " + agent + "/deviceRegistration/bulk":                    {does: "Register the devices of a file of at most 10 MB; the operation tells how far it is. With dryRun the answer is 200 and tells of the first 20 lines", query: "format dryRun update", form: tree{"multipart/form-data": form, "text/csv": tree{"type": "string"}}, status: http.StatusAccepted, answer: "Operation"},
	"DELETE " + agent + "/deviceRegistration/bulk":                  {does: "Delete the devices whose endpoint ids stand in a file", form: tree{"multipart/form-data": form, "text/csv": tree{"type": "string"}}, status: http.StatusAccepted, answer: "Operation"},
	"GET " + agent + "/deviceRegistration/bulk/{operation}/results": {does: "What became of each line of a file", text: "text/csv"},
	"GET " + agent + "/deviceRegistration/{id...}":                  {does: "Show the registration of a device, by name or ID", answer: "Registration"},
	"PUT " + agent + "/deviceRegistration/{id...}":                  {does: "Change fields of a registration", body: "Object", example: `{"name":"Meter 7"}`, answer: "Registration"},
	"DELETE " + agent + "/deviceRegistration/{id...}":               {does: "Delete a device with its keys, measurements, events, alarms and operations"},
	"GET " + agent + "/postOperations":                              {does: "Show the commands that run on each device after a full registration", answer: "PostOperations"},
	"PUT " + agent + "/postOperations":                              {does: "Have commands run on each device after a full registration, a line each; an empty text is none. A dry run lists what is wrong with which line", query: "dryRun", body: "PostOperations", example: `{"text":"write /1/0/3 60\nread /3/0"}`, answer: "PostOperations"},
	"GET " + agent + "/devices/{id}/objects":                        {does: "List the objects that a device registered, with their definitions, and how each resource that is marked autoObserve is observed", query: "objectId withResources", answer: "DeviceObjects"},
	"GET " + agent + "/commands":                                    {does: "List the commands that devices can be sent", answer: "Commands"},
	"POST " + agent + "/commands":                                   {does: "Check a text of commands; nothing is sent", body: "PostOperations", example: `{"text":"read /3/0\nwrite /1/0/3"}`, status: http.StatusOK, answer: "CheckedCommands"},
	"GET " + agent + "/devices/{id}/rhythm":                         {does: "When a device was heard, and when it checks in next", answer: "Rhythm"},
	"GET " + agent + "/devices/{id}/messages":                       {does: "List what a device and the server said, the newest first, with the likely cause of refusals; keys are blanked", query: "after pageSize", answer: "Messages"},
	"PUT " + agent + "/devices/{id}/messages":                       {does: "Have the messages of a device recorded for a day, or not any more", body: "NewRecording", example: `{"recording":true}`, answer: "Recording"},
	"GET " + agent + "/devices/{id}/messages.pcapng":                {does: "Export the messages of a device, decrypted, for programs such as Wireshark", text: "application/x-pcapng"},
	"PUT " + agent + "/devices/{id}/suspension":                     {does: "Suspend a device, or let it in again", body: "Suspension", example: `{"suspended":true}`, answer: "Suspension"},
	"POST " + agent + "/devices/{id}/invalidate":                    {does: "End the registration that a device made: it has to register anew"},
	"POST " + agent + "/devices/{id}/release":                       {does: "Set the name of an endpoint free; its measurements, events and alarms stay with the tenant"},
	"POST " + agent + "/devices/{id}/move":                          {does: "Give a device to another tenant, with its measurements, events and alarms", body: "Move", example: `{"tenant":"management"}`, answer: "Move"},
	"POST " + agent + "/devices/{id}/bootstrap":                     {does: "Ask a device to bootstrap", status: http.StatusCreated, answer: "Operation"},
	"POST " + agent + "/devices/{id}/update":                        {does: "Ask a device to update its registration", status: http.StatusCreated, answer: "Operation"},
}
