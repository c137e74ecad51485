package cli

// Command is one word after `dormouse`.
type Command struct {
	Name    string
	Summary string // its line in the help
	// Run returns the exit status. With --help it prints its usage, from which the manual
	// page and the shell completion are made.
	Run func(args []string, system System) int
}

// List has all commands, in the order of the help. Control characters in their output are escaped.
var List = escapeOutput([]Command{
	{"ask", "send a command to a device, and print the answer", Ask},
	{"bulk", "send a command or a firmware update to many devices", Bulk},
	{"firmware", "keep firmware packages, and update a device with one", Firmware},
	{"operations", "list, show and cancel what devices were asked", Operations},
	{"post-operations", "set what runs on each device after it registered", PostOperations},
	{"devices", "list, add, import, export and remove devices", Devices},
	{"compare", "show and copy the settings in which two devices differ", Compare},
	{"profiles", "save the settings of a device under a name", Profiles},
	{"refusals", "show which devices were refused, and why", Refusals},
	{"test-device", "run the OMA conformance cases against a device", TestDevice},
	{"overview", "show what is wrong, grouped by what the devices share", Overview},
	{"types", "define objects, and what becomes of their values", Types},
	{"decoders", "manage the services that decode values", Decoders},
	{"credentials", "manage the pre-shared keys of endpoints", Credentials},
	{"users", "manage who may log in, and with which roles", Users},
	{"tenants", "manage the tenants that share a cluster", Tenants},
	{"tokens", "manage the tokens that programs log in with", Tokens},
	{"audit", "show who changed what", Audit},
	{"certs", "make a private CA, and certificates for the nodes of a cluster", Certs},
	{"doctor", "say what is wrong with a node or a cluster, and what to do", Doctor},
	{"members", "list, drain and remove the nodes of a cluster", Members},
	{"drain", "move all data off a node", Drain},
	{"shards", "show who leads each shard, and who has copies", Shards},
	{"reload", "let all nodes read their settings, keys and certificates again", Reload},
	{"roll", "in Kubernetes, replace outdated pods one at a time", roll},
	{"backup", "save an encrypted backup while the cluster serves", Backup},
	{"restore", "make the data of a new cluster from a backup", Restore},
	{"unsafe-recover", "go on with a shard whose majority is lost", UnsafeRecover},
})

// Commands has the Run of each command of List, by its name.
var Commands = func() map[string]func(args []string, system System) int {
	byName := map[string]func([]string, System) int{}
	for _, c := range List {
		byName[c.Name] = c.Run
	}
	return byName
}()
