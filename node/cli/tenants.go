package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/format"
	"dormouse/codec/platform"
	"dormouse/internal/util/cmdtree"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

func init() {
	registerWithoutTenant(declareTenants)
	register(declareAudit)
}

func declareTenants(p *people) command {
	var admin string
	var fromArchive bool
	return command{
		Use: "tenants", Short: "manage the tenants that share a cluster", Topic: cmdtree.Access,
		Long: "Each tenant has its own users, devices and data, and cannot see the data of other tenants.",
		Verbs: []command{
			{Use: "list", Short: "list the tenants and their quotas", Run: p.listTenants},
			{Use: "add ID [COMPANY]", Short: "add a tenant", Run: func() error { return p.addTenant(admin) }, Flags: func(f *flagSet) {
				f.StringVar(&admin, "admin", "", "also create a user with this `NAME` and the role tenant-admin; the password is read "+
					"from standard input")
				p.generateFlag(f, "password for the --admin user")
			}},
			{Use: "quota ID NAME=NUMBER...", Short: "set quotas of a tenant", Run: p.setQuotas,
				Long: "NAME is one of devices, operations, storedBytes and requestsPerSecond. A NUMBER of 0 means no limit."},
			{Use: "usage ID", Short: "show how many bytes a tenant stores", Run: p.showUsage, Flags: p.jsonFlag},
			{Use: "suspend ID", Short: "block access for a tenant, but keep its data", Run: func() error { return p.setStatus(platform.TenantSuspended) }},
			{Use: "resume ID", Short: "restore access for a suspended tenant", Run: func() error { return p.setStatus(platform.TenantActive) }},
			{Use: "remove ID", Short: "remove a tenant, and delete its data", Run: func() error { return p.removeTenant(fromArchive) },
				Long: "By default, an archive keeps the tenant's readings. You can delete them later with dormouse archive --erase-tenant.",
				Flags: func(f *flagSet) {
					f.BoolVar(&fromArchive, "from-archive", false, "also delete the tenant's readings from the archive, at its next run")
				}},
		},
	}
}

var quotaNames = []string{"devices", "operations", "storedBytes", "requestsPerSecond"}

// quotasOf returns the quotas of a tenant, which the API shows among its custom properties, and their fields by name.
func quotasOf(t platform.Tenant) (*access.Quotas, map[string]*int64) {
	var properties api.TenantProperties
	_ = json.Unmarshal(t.Custom, &properties) // a tenant without these properties has no quotas
	q := cmp.Or(properties.Quotas, &access.Quotas{})
	return q, map[string]*int64{"devices": &q.Devices, "operations": &q.Operations, "storedBytes": &q.Stored, "requestsPerSecond": &q.Rate}
}

func (p *people) listTenants() error {
	return printTable(p, platform.TenantsPath, platform.TenantsList, "TENANT\tSTATUS\tCOMPANY\tQUOTAS", all, func(t platform.Tenant) []string {
		var quotas []string
		_, byName := quotasOf(t)
		for _, name := range quotaNames {
			if n := *byName[name]; n != 0 {
				quotas = append(quotas, name+"="+strconv.FormatInt(n, 10)+p.used(t.ID, name))
			}
		}
		return []string{shown(t.ID), strings.ToLower(string(t.Status)), orNone(shown(t.Company)), orNone(strings.Join(quotas, " "))}
	})
}

func (p *people) storageUse(tenant string) (use api.StorageUse, err error) {
	err = p.ask(http.MethodGet, platform.TenantAddress(tenant)+api.StoragePath, nil, &use)
	return use, err
}

// used is what follows a quota in the list. It is empty where the node does not tell the use.
func (p *people) used(tenant, quota string) string {
	if quota != "storedBytes" {
		return ""
	}
	use, err := p.storageUse(tenant)
	if err != nil {
		return ""
	}
	return fmt.Sprintf(" (%d used)", use.Bytes)
}

func (p *people) showUsage() error {
	use, err := p.storageUse(p.arguments[0])
	if err != nil {
		return err
	}
	return p.printResult(use, func() error { return p.printUsage(use) })
}

func (p *people) printUsage(use api.StorageUse) error {
	out := columns{out: p.Out}
	err := out.row("KIND", "BYTES")
	for _, kind := range slices.Sorted(maps.Keys(use.ByKind)) {
		err = errors.Join(err, out.row(shown(kind), strconv.FormatInt(use.ByKind[kind], 10)))
	}
	if err := out.end(errors.Join(err, out.row("total", strconv.FormatInt(use.Bytes, 10)))); err != nil {
		return err
	}
	sentence := fmt.Sprintf("%s stores %d bytes", shown(p.arguments[0]), use.Bytes)
	switch {
	case use.Quota == 0:
		sentence += ", and has no storage quota."
	case use.Full:
		sentence += fmt.Sprintf(", and has reached its quota of %d bytes.", use.Quota)
	default:
		sentence += fmt.Sprintf(" of its quota of %d bytes.", use.Quota)
	}
	if !use.Complete {
		sentence += " This figure is incomplete, because some data has not been counted yet."
	}
	return p.say("%s", sentence)
}

func (p *people) addTenant(admin string) (err error) {
	body := platform.TenantChange{ID: &p.arguments[0]}
	if len(p.arguments) == 2 {
		body.Company = &p.arguments[1]
	}
	password := ""
	if admin != "" {
		if password, err = p.password(); err != nil {
			return err
		}
		body.AdminName = &admin
		body.AdminPassword = &password
	} else {
		p.warnUnused("without --admin", "generate")
	}
	if err := p.ask(http.MethodPost, platform.TenantsPath, body, nil); err != nil {
		return err
	}
	if admin != "" {
		p.told(password)
	}
	return p.say("The tenant %s was created.", shown(p.arguments[0]))
}

func (p *people) changeTenant(c platform.TenantChange, done string) error {
	return p.askAndSay(http.MethodPut, platform.TenantAddress(p.arguments[0]), c, done, shown(p.arguments[0]))
}

func (p *people) setStatus(s platform.TenantStatus) error {
	done := "The tenant %s is active, and its users can log in."
	if s == platform.TenantSuspended {
		done = "The tenant %s is suspended, and its users can no longer log in. Its data is kept."
	}
	return p.changeTenant(platform.TenantChange{Status: &s}, done)
}

// setQuotas leaves those alone that are not named.
func (p *people) setQuotas() error {
	var t platform.Tenant
	if err := p.ask(http.MethodGet, platform.TenantAddress(p.arguments[0]), nil, &t); err != nil {
		return err
	}
	quotas, byName := quotasOf(t)
	for _, text := range p.arguments[1:] {
		name, value, _ := strings.Cut(text, "=")
		n, err := strconv.ParseInt(value, 10, 64)
		if byName[name] == nil || err != nil || n < 0 {
			return wrong("%q is not a valid quota: specify NAME=NUMBER, such as devices=1000, where NAME "+
				"is one of %s", text, strings.Join(quotaNames, ", "))
		}
		*byName[name] = n
	}
	return p.changeTenant(platform.TenantChange{Custom: platform.Encode(api.TenantProperties{Quotas: quotas})}, "The quotas of the tenant %s were updated.")
}

func (p *people) removeTenant(fromArchive bool) error {
	address := platform.TenantAddress(p.arguments[0])
	done := "The tenant %s was removed."
	if fromArchive {
		var f api.Format
		err := p.ask(http.MethodGet, "/cluster/format", nil, &f)
		if err != nil {
			return err
		}
		err = f.RequireNodes(format.Ninth, "delete a tenant from archives") // an older node would ignore the parameter
		if err != nil {
			_, sentence := api.Judge(err)
			return errors.New(sentence)
		}
		address += "?" + api.FromArchiveParameter + "=true"
		done += " The next run of dormouse archive deletes its readings from the archive."
	}
	return p.deleteAndSay(address, done, shown(p.arguments[0]))
}

func declareAudit(p *people) command {
	return command{
		Use: "audit [NUMBER]", Short: "show the audit log of who changed what", Topic: cmdtree.Access, Run: p.audit, Flags: p.jsonFlag,
		Long: "The command lists the most recent changes to the tenant's users, tokens, devices and settings, newest first. NUMBER is " +
			"the number of changes to list, and is 50 by default.",
		Verbs: []command{auditExport(p)},
	}
}

func (p *people) audit() error {
	most := 50
	if len(p.arguments) > 0 {
		n, err := strconv.Atoi(p.arguments[0])
		if err != nil || n < 1 {
			return wrong("%q is not a valid number of changes: specify a whole number, 1 or greater", p.arguments[0])
		}
		most = n
	}
	return printTable(p, platform.AuditPath, platform.AuditRecordsList, "TIME\tWHO\tDID\tTO\tCHANGED", most, func(r platform.AuditRecord) []string {
		var names []string
		for _, c := range r.Changes {
			names = append(names, c.Attribute)
		}
		return []string{string(platform.AppendTime(nil, r.Time.Time)), shown(r.User), r.Activity, shown(r.Text), orNone(strings.Join(names, " "))}
	})
}
