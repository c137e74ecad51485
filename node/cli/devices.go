package cli

import (
	"encoding/hex"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/jsontext"
	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/internal/util/cmdtree"
	"dormouse/node/service/devicechange"
)

func init() { register(declareDevices) }

func declareDevices(p *people) command {
	var psk string
	var file files
	var list deviceList
	var search deviceSearch
	var fromArchive bool
	var selected selection
	return command{
		Use: "devices", Short: "list, add, change, import, export and remove devices", Topic: cmdtree.Devices,
		Long: `DEVICE is the endpoint name or the ID of a device. A device behind an LwM2M gateway (an end device) has the endpoint name
GATEWAY/DEVICE-ID, where DEVICE-ID is the Device ID that the gateway reports for it.
All commands also accept the Device ID alone, provided that no other end device has the same Device ID.`,
		Verbs: append([]command{
			{Use: "list [PATTERN]", Short: "list the tenant's devices, sorted by endpoint name", Run: func() error { return list.list(p) }, Flags: list.flags,
				Long: "PATTERN selects the devices whose endpoint name or display name contains that text. If PATTERN contains the " +
					"wildcard *, which stands for any characters, it must match the whole name."},
			{Use: "find [WORD...]", Short: "list the devices that match a search filter, with a choice of sort order " +
				"and columns", Long: deviceSearchHelp, Run: func() error { return search.find(p) }, Flags: search.flags},
			{Use: "show DEVICE", Short: "show the settings and the state of a device", Run: p.showDevice,
				Long: "For a gateway, the command also lists the end devices behind it. For an end device, it shows the gateway and " +
					"the path prefix that the gateway uses for the device."},
			{Use: "add ENDPOINT [FIELD=VALUE...]", Short: "add a device, so that it is allowed to register", Run: func() error { return p.addDevice(psk) },
				Long: `By default, the device connects with unencrypted CoAP. Specify --psk if it uses DTLS with a pre-shared key.
Each FIELD=VALUE argument sets a field of the device configuration, such as name or lwm2mServerUri; docs/device-fields.md lists them.
To set attributes and a fixed position, add arguments such as attr.address="Harbour Road 12" latitude=53.5438 longitude=9.9661.

Pre-shared keys are read from standard input, in hexadecimal and one per line: first the key for --psk, and then the key for
bootstrapPskId, if you set that field. The command does not display the keys afterwards.

If the device authenticates with a key pair, set securityMode to X509, RPK or EST.
To read a certificate or key from a file, write @FILE as the value, for example rawPublicKey=@device.pub.`,
				Flags: func(f *flagSet) {
					f.StringVar(&psk, "psk", "", "the PSK `IDENTITY` that the device uses in DTLS")
					p.generateFlag(f, "16-byte key for each PSK identity")
				}},
			changeVerb(p),
			p.withSelection(devicechange.Move, command{Use: "move [DEVICE] TENANT", Short: "move devices to another tenant", Run: p.moveDevice,
				Long: "The device's measurements, events and alarms move with it. Its queued operations fail, and it is removed from " +
					"its groups. If the device is a gateway, its end devices are moved too. The retention rules of the new tenant " +
					"then apply to its history. If they let some of it expire, the move needs a confirmation.\n\n" +
					"If the new tenant has erased the history of this endpoint name up to a later time, the move erases the device's " +
					"data before that time. The command then asks first. In a script, add --confirm erase-data."}),
			p.withSelection(devicechange.Suspend, command{Use: "suspend [DEVICE]", Short: "block devices from connecting, but keep their data",
				Run: func() error { return p.suspendDevice(true) }}),
			p.withSelection(devicechange.Resume, command{Use: "resume [DEVICE]", Short: "allow suspended devices to connect again",
				Run: func() error { return p.suspendDevice(false) }}),
			p.withSelection(devicechange.Remove, command{Use: "remove [DEVICE]", Short: "delete devices with their keys, measurements, events, alarms and operations",
				Run:  func() error { return p.removeDevice(fromArchive) },
				Long: "If the device is a gateway, its end devices are deleted too.",
				Flags: func(f *flagSet) {
					f.BoolVar(&fromArchive, "from-archive", false, "let the next run of dormouse archive remove the device's readings too; "+
						"by default, an archive keeps them")
				}}),
			{Use: "import FILE", Short: "add the devices that are listed in a file", Run: func() error { return p.sendFile(http.MethodPost, file) },
				Long: "If FILE is a dash (-), the list is read from standard input. The command prints the first lines that could not be " +
					"imported for each reason. docs/device-fields.md lists the columns of a CSV file or an .xlsx workbook.",
				Flags: func(f *flagSet) {
					f.StringVar(&file.form, "format", "csv", "the `FORMAT` of the file: csv or xlsx (which are told apart automatically), leshan (a Leshan security store) or wakaama (the accounts of a Wakaama bootstrap server)")
					file.fileFlags(f)
					f.BoolVar(&file.update, "update", false, "also update devices that already exist; an empty cell leaves the "+
						"existing value unchanged")
				}},
			{Use: "export", Short: "print the configuration of the added devices as CSV",
				Long: "Devices without a configuration of their own, such as the end devices of gateways, are not in the file.",
				Run:  func() error { return p.export(&selected, file.keys) }, Flags: func(f *flagSet) {
					selected.flags(f)
					selected.unknownFlag(f)
					f.BoolVar(&file.keys, "keys", false, "include the devices' keys; this requires the role platform-admin, and is "+
						"recorded in the audit log")
				}},
			{Use: "remove-all FILE", Short: "delete the devices that are listed in a CSV or .xlsx file", Long: "If FILE is a dash (-), the list " +
				"is read from standard input.",
				Run: func() error {
					return p.sendFile(http.MethodDelete, files{form: "csv", encoding: file.encoding, problems: file.problems})
				}, Flags: file.fileFlags},
		}, slices.Concat(replaceVerbs(p), recoverVerbs(p), eraseVerbs(p), desiredVerbs(p), trafficVerbs(p), timelineVerbs(p))...),
	}
}

func (p *people) addDevice(psk string) error {
	body := jsontext.AppendString(jsontext.AppendMember([]byte{'{'}, "endpointId"), p.arguments[0])
	member := func(name, value string) { body = jsontext.AppendString(jsontext.AppendMember(body, name), value) }
	given, serverMakesKey, certificate := map[string]bool{}, false, ""
	body, settings := appendDetails(body, p.arguments[1:])
	for _, text := range settings {
		name, value, err := p.parseSetting(text)
		if err != nil {
			return err
		}
		if name == "x509ClientCertificate" {
			certificate = value
		}
		given[name] = true
		serverMakesKey = serverMakesKey || strings.EqualFold(value, string(provision.PSKGenerated))
		member(name, value)
	}
	mode := provision.NoSec
	var keys []string // that are wanted
	if psk != "" {
		mode, keys = provision.PSK, append(keys, "lwm2mPskKey")
		member("lwm2mPskId", psk)
	}
	if !given["securityMode"] {
		member("securityMode", string(mode))
	}
	if given["bootstrapPskId"] {
		keys = append(keys, "bootstrapPskKey")
	}
	if p.generate && len(keys) == 0 && serverMakesKey {
		p.warnUnused("when the server generates the key", "generate")
	} else if p.generate && len(keys) == 0 {
		return wrong("--generate requires --psk or the field bootstrapPskId, because otherwise the device has no pre-shared key to generate")
	}
	made, err := p.keys(keys)
	if err != nil {
		return err
	}
	for i, name := range keys {
		member(name, made[i])
	}
	body = append(body, '}')
	if _, err := p.api.do(http.MethodPost, platform.RegistrationsPath, body); err != nil {
		return err
	}
	if p.generate {
		for _, key := range made {
			fmt.Fprintln(p.Out, key)
		}
	}
	p.warnOfDates(certificate)
	return p.say("%s was added, and can now register.", shown(p.arguments[0]))
}

// parseSetting parses the argument FIELD=VALUE or FIELD=@FILE.
func (p *people) parseSetting(text string) (name, value string, err error) {
	name, value, ok := strings.Cut(text, "=")
	file, isFile := strings.CutPrefix(value, "@")
	switch {
	case !ok || !slices.ContainsFunc(provision.Fields(), func(f provision.Field) bool { return f.Name == name }):
		subject := strconv.Quote(name)
		if strings.Trim(value, "=") == "" { // the argument may be a key, in hexadecimal or Base64
			subject = fmt.Sprintf("argument %d", slices.Index(p.arguments, text)+1)
		}
		return "", "", wrong("%s is not valid: the argument must have the form FIELD=VALUE, with a field that is listed in "+
			"docs/device-fields.md, or with attr.NAME, latitude or longitude", subject)
	case strings.HasSuffix(name, "PskKey"):
		return "", "", wrong("%s cannot be passed as an argument: the key is read from standard input", name)
	case isFile && slices.Contains(fileFields, name):
		value, err = p.readPEMFile(file)
	case name == "x509ClientPrivateKey":
		return "", "", wrong("%s must be read from a file: use %s=@FILE", name, name)
	}
	return name, value, err
}

// fileFields are the fields of a registration whose value may be @FILE.
var fileFields = []string{"x509ClientCertificate", "x509ClientPrivateKey", "rawPublicKey", "bootstrapRawPublicKey", "serverPublicKey"}

// keys are those of the named fields in hex digits: made here, or lines of the input.
func (p *people) keys(names []string) (list []string, err error) {
	for _, name := range names {
		if p.generate {
			list = append(list, hex.EncodeToString(randomKey()))
			continue
		}
		line, err := p.secret(name + " in hex digits")
		if err != nil {
			return nil, err
		}
		if line == "" {
			return nil, wrong("standard input does not contain a key for %s: pass each key on a separate line, or use --generate", name)
		}
		key, err := keyOf(strings.TrimSpace(line))
		if err != nil {
			return nil, err
		}
		list = append(list, hex.EncodeToString(key))
	}
	return list, nil
}

func (p *people) moveDevice() error {
	address, err := p.deviceAddress("move")
	if err != nil {
		return err
	}
	along := ""
	if t, err := p.findDevice(p.arguments[0]); err == nil { // afterwards they are another tenant's
		along = p.describeEndDevices(t.id)
	}
	return p.askAndSay(http.MethodPost, address, platform.Move{Tenant: p.arguments[1]}, "%s was moved to the tenant %s.%s", shown(p.arguments[0]), shown(p.arguments[1]), along)
}

func (p *people) suspendDevice(suspended bool) error {
	address, err := p.deviceAddress("suspension")
	if err != nil {
		return err
	}
	if err := p.ask(http.MethodPut, address, platform.Suspension{Suspended: suspended}, nil); err != nil {
		return err
	}
	if suspended {
		return p.say("%s is suspended, and can no longer connect. Its data is kept.", shown(p.arguments[0]))
	}
	return p.say("%s is active, and can connect again.", shown(p.arguments[0]))
}
