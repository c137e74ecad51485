package access

import "strings"

// permissionActions describes what each permission allows. Each phrase is worded to follow "may not" in
// an error message.
var permissionActions = map[Permissions]string{
	InventoryRead: "see devices and groups", InventoryWrite: "change devices and groups",
	OperationRead: "see operations", OperationCreate: "send commands to devices",
	DeviceAdmin:     "register or delete devices, or change their settings",
	CredentialsRead: "see the credentials of devices", CredentialsWrite: "change the credentials of devices",
	DataRead: "see measurements, events and alarms", DataWrite: "change measurements, events and alarms",
	ProtocolRead: "see device types", ProtocolWrite: "change device types",
	BinaryRead: "see files and firmware", BinaryWrite: "change files and firmware",
	UserRead: "see users", UserAdmin: "manage users",
	TenantRead: "see the settings of the tenant", TenantAdmin: "manage the settings of the tenant",
	AuditRead: "read the audit log", PlatformAdmin: "manage tenants and the cluster",
	MessageExport: "read the messages of devices", Backup: "make backups",
}

// explain returns text for an error message that describes the actions that the permissions allow,
// lists the permissions' names, and names the least privileged role that has all of them.
func (p Permissions) explain() string {
	var actions []string
	for one := Permissions(1); one < permissionsEnd; one <<= 1 {
		if p.Has(one) {
			actions = append(actions, permissionActions[one])
		}
	}
	text := strings.Join(actions, ", or ") + ". This requires the permission " + strings.Join(p.Names(), " and ")
	for i, allowed := range roleTable {
		if allowed.Has(p) {
			return text + ", which the role " + roleNames[i] + " has"
		}
	}
	return text
}
