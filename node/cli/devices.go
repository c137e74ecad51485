package cli

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"dormouse/codec/format"
	"dormouse/codec/jsontext"
	"dormouse/codec/platform"
	"dormouse/codec/provision"
	"dormouse/node/backend"
	"dormouse/node/internal/front/cmdtree"
)

func init() { register(declareDevices) }

func declareDevices(p *people) command {
	var psk string
	var file files
	var list deviceList
	var search deviceSearch
	const harmless = "json generate format update" // for a verb that adds no device and handles no file
	return command{
		Use: "devices", Short: "list, add, import, export and remove devices", Topic: cmdtree.Devices,
		Long: `DEVICE is an endpoint name or an ID. The endpoint name of a device behind a gateway is GATEWAY/DEVICE-ID.
All commands also take its Device ID alone, if no other end device has that.`,
		Verbs: append([]command{
			{Use: "list [PATTERN]", Short: "list the tenant's devices, sorted by endpoint name", Run: func() error { return list.list(p) }, Flags: list.flags, Ignores: harmless + " keys",
				Long: "PATTERN is a part of the endpoint name or the display name. With * for any characters, it must match the whole name."},
			{Use: "find [WORD...]", Short: "list devices by filter words, in any order and with any columns", Long: deviceSearchHelp, Run: func() error { return search.find(p) }, Flags: search.flags},
			{Use: "show DEVICE", Short: "show the settings and the state of a device", Run: p.showDevice, Ignores: harmless + " psk keys group state silent",
				Long: "For a gateway it lists the end devices, and for an end device it names the gateway and the prefix."},
			{Use: "add ENDPOINT [FIELD=VALUE...]", Short: "allow a device to register", Run: func() error { return p.addDevice(psk) }, Ignores: "state=active json format update keys",
				Long: `Without --psk it uses plain CoAP. docs/device-fields.md lists the fields, such as name and lwm2mServerUri.
Keys are read from standard input, in hex digits and one per line: first the key for --psk, then that for a bootstrapPskId. They are not shown again.
With securityMode=X509, RPK or EST it uses a key pair. @FILE reads a certificate or key, as in rawPublicKey=@device.pub.`,
				Flags: func(f *flagSet) {
					f.StringVar(&psk, "psk", "", "the PSK `IDENTITY` that the device uses in DTLS")
					p.generateFlag(f, "key of 16 bytes for each identity")
				}},
			{Use: "move DEVICE TENANT", Short: "give a device to another tenant", Run: p.moveDevice, Ignores: "json format update keys",
				Long: "Its measurements, events and alarms move with it. Its waiting operations fail, and it leaves its groups. A gateway takes its end devices along."},
			{Use: "suspend DEVICE", Short: "refuse a device, and keep its data", Run: func() error { return p.suspendDevice(true) }, Ignores: harmless + " psk keys state=suspended"},
			{Use: "resume DEVICE", Short: "serve a suspended device again", Run: func() error { return p.suspendDevice(false) }, Ignores: "json format update keys state"},
			{Use: "remove DEVICE", Short: "delete a device with its keys, measurements, events, alarms and operations", Run: p.removeDevice, Ignores: harmless,
				Long: "A gateway takes its end devices along."},
			{Use: "import FILE", Short: "add the devices of a file", Run: func() error { return p.sendFile(http.MethodPost, file) }, Ignores: "json keys",
				Long: "A dash reads standard input. The command prints each line that failed, with the reason. docs/device-fields.md lists the columns of a CSV file.",
				Flags: func(f *flagSet) {
					f.StringVar(&file.form, "format", "csv", "the `FORMAT` of the file: csv, leshan (a Leshan security store) or wakaama (the accounts of a Wakaama bootstrap server)")
					f.BoolVar(&file.update, "update", false, "also change devices that exist; an empty cell changes nothing")
				}},
			{Use: "export", Short: "print all added devices as CSV", Run: func() error { return p.export(file.keys) }, Ignores: "json format=csv generate update", Flags: func(f *flagSet) {
				f.BoolVar(&file.keys, "keys", false, "include the keys; only a platform-admin may, and the audit log records it")
			}},
			{Use: "remove-all FILE", Short: "delete the devices that a CSV file names", Long: "A dash reads standard input.",
				Run: func() error { return p.sendFile(http.MethodDelete, files{form: "csv"}) }, Ignores: "format=csv json generate update"},
		}, desiredVerbs(p)...),
	}
}

func (p *people) addDevice(psk string) error {
	body := jsontext.AppendString(jsontext.AppendMember([]byte{'{'}, "endpointId"), p.arguments[0])
	member := func(name, value string) { body = jsontext.AppendString(jsontext.AppendMember(body, name), value) }
	given, serverMakesKey, certificate := map[string]bool{}, false, ""
	for _, text := range p.arguments[1:] {
		name, value, ok := strings.Cut(text, "=")
		file, isFile := strings.CutPrefix(value, "@")
		switch {
		case !ok || !slices.ContainsFunc(provision.Fields(), func(f provision.Field) bool { return f.Name == name }):
			return wrong("%q is not a FIELD=VALUE with a name of docs/device-fields.md", name)
		case strings.HasSuffix(name, "PskKey"):
			return wrong("%s is read from the standard input", name)
		case isFile && slices.Contains(fileFields, name):
			var err error
			if value, err = p.readPEMFile(file); err != nil {
				return err
			}
		case name == "x509ClientPrivateKey":
			return wrong("%s is read from a file: write %s=@FILE", name, name)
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
		p.warnUnused("where the server makes the key", "generate")
	} else if p.generate && len(keys) == 0 {
		return wrong("--generate needs --psk or a bootstrapPskId; without them the device has no key")
	}
	made, err := p.keys(keys)
	if err != nil {
		return err
	}
	for i, name := range keys {
		member(name, made[i])
	}
	if _, err := p.api.do(http.MethodPost, platform.RegistrationsPath, append(body, '}')); err != nil {
		return err
	}
	if p.generate {
		for _, key := range made {
			fmt.Fprintln(p.Out, key)
		}
	}
	p.warnOfDates(certificate)
	return p.say("%s may register.", shown(p.arguments[0]))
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
			return nil, wrong("the input has no line for %s: give each key on a line of its own, or use --generate", name)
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
	if _, err := p.api.do(http.MethodPost, address, platform.AppendMove(nil, p.arguments[1])); err != nil {
		return err
	}
	if p.upgrading() {
		fmt.Fprintln(p.Err, "Its measurements, events and alarms stay with the old tenant, because the upgrade is not finalized.")
	}
	return p.say("%s belongs to %s.%s", shown(p.arguments[0]), shown(p.arguments[1]), along)
}

// upgrading reports that the cluster writes the format of the second release, whose nodes may
// still lead shards. A user who may not ask learns nothing.
func (p *people) upgrading() bool {
	var f backend.Format
	return p.ask(http.MethodGet, "/cluster/format", nil, &f) == nil && f.Level == int(format.Second)
}

func (p *people) suspendDevice(suspended bool) error {
	address, err := p.deviceAddress("suspension")
	if err != nil {
		return err
	}
	if err := p.ask(http.MethodPut, address, json.RawMessage(platform.Suspension{Suspended: suspended}.Append(nil)), nil); err != nil {
		return err
	}
	if suspended {
		return p.say("%s is refused from now on; its data stays.", shown(p.arguments[0]))
	}
	return p.say("%s is served.", shown(p.arguments[0]))
}
