package admin

import (
	"reflect"

	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// sharedTypes names the structs from which the schemas that many routes share are derived. The entry of the same name in
// openapi.json adds what a Go type cannot say, such as descriptions, bounds and enumerations.
var sharedTypes = describer{
	reflect.TypeFor[platform.Fault]():                                   "Error",
	reflect.TypeFor[platform.Plan]():                                    "Plan",
	reflect.TypeFor[platform.Source]():                                  "Source",
	reflect.TypeFor[platform.PageStatistics]():                          "PageStatistics",
	reflect.TypeFor[platform.ManagedObjectJSON]():                       "ManagedObject",
	reflect.TypeFor[platform.ObjectChangeJSON]():                        "ObjectChange",
	reflect.TypeFor[platform.ReferenceList]():                           "References",
	reflect.TypeFor[platform.ReferenceTo[platform.ManagedObjectJSON]](): "Reference",
	reflect.TypeFor[platform.ReferenceTo[platform.Source]]():            "ShownReference",
	reflect.TypeFor[platform.ExternalIDJSON]():                          "ExternalID",
	reflect.TypeFor[platform.ExternalIDList]():                          "ExternalIDs",
	reflect.TypeFor[platform.OperationJSON]():                           "Operation",
	reflect.TypeFor[platform.NewOperationJSON]():                        "NewOperation",
	reflect.TypeFor[platform.OperationChangeJSON]():                     "OperationChange",
	reflect.TypeFor[platform.AlarmJSON]():                               "Alarm",
	reflect.TypeFor[platform.AlarmChangeJSON]():                         "AlarmChange",
	reflect.TypeFor[platform.EventJSON]():                               "Event",
	reflect.TypeFor[platform.EventFileJSON]():                           "EventFile",
	reflect.TypeFor[platform.MeasurementJSON]():                         "Measurement",
	reflect.TypeFor[platform.SeriesTableJSON]():                         "SeriesTable",
	reflect.TypeFor[platform.RetentionRuleJSON]():                       "RetentionRule",
	reflect.TypeFor[platform.LastValueJSON]():                           "Value",
	reflect.TypeFor[api.ShownCredentials]():                             "Credentials",
	reflect.TypeFor[platform.NewCredentialsJSON]():                      "NewCredentials",
	reflect.TypeFor[platform.Suspension]():                              "Suspension",
	reflect.TypeFor[platform.Move]():                                    "Move",
	reflect.TypeFor[platform.RecordingChange]():                         "NewRecording",
	reflect.TypeFor[platform.Rhythm]():                                  "Rhythm",
	reflect.TypeFor[platform.Connection]():                              "DeviceConnection",
	reflect.TypeFor[platform.Traffic]():                                 "MonthOfTraffic",
	reflect.TypeFor[api.DeviceObjectsJSON]():                            "DeviceObjects",
	reflect.TypeFor[api.AsideChange]():                                  "AsideChange",
	reflect.TypeFor[api.CancelRequest]():                                "CancelOperations",
	reflect.TypeFor[platform.User]():                                    "User",
	reflect.TypeFor[platform.UserChange]():                              "UserChange",
	reflect.TypeFor[platform.PasswordChange]():                          "PasswordChange",
	reflect.TypeFor[platform.Role]():                                    "Role",
	reflect.TypeFor[platform.RoleReferences]():                          "RoleReferences",
	reflect.TypeFor[platform.Group]():                                   "Group",
	reflect.TypeFor[platform.GroupMember]():                             "GroupMember",
	reflect.TypeFor[platform.Tenant]():                                  "Tenant",
	reflect.TypeFor[platform.CurrentTenant]():                           "CurrentTenant",
	reflect.TypeFor[platform.TenantChange]():                            "TenantChange",
	reflect.TypeFor[access.TokenJSON]():                                 "Token",
	reflect.TypeFor[api.NewToken]():                                     "NewToken",
	reflect.TypeFor[platform.AuditRecord]():                             "AuditRecord",
	reflect.TypeFor[devicetype.ProtocolJSON]():                          "Protocol",
	reflect.TypeFor[devicetype.SummaryJSON]():                           "ProtocolSummary",
	reflect.TypeFor[api.UploadedProtocolsJSON]():                        "UploadedProtocols",
	reflect.TypeFor[api.ResourceMapping]():                              "Mapping",
	reflect.TypeFor[api.MappedRule]():                                   "Rule",
	reflect.TypeFor[api.MappingTrial]():                                 "MappingTrial",
	reflect.TypeFor[api.MappingTried]():                                 "MappingTried",
	reflect.TypeFor[api.DecoderChange]():                                "DecoderChange",
	reflect.TypeFor[api.Retry]():                                        "Retry",
}

// deriveShared replaces the annotations of sharedTypes in schemas with the complete schemas.
func deriveShared(schemas components) {
	for t, name := range sharedTypes {
		annotations, _ := schemas[name].(tree)
		schemas[name] = annotate(sharedTypes.describe(t), annotations)
	}
}

// annotate applies annotations to a schema as a JSON merge patch (RFC 7386), in which null removes a keyword or a field.
func annotate(target, annotations tree) tree {
	for key, value := range annotations {
		nested, isObject := value.(tree)
		existing, exists := target[key].(tree)
		switch {
		case value == nil:
			delete(target, key)
		case isObject && exists:
			annotate(existing, nested)
		default:
			target[key] = value
		}
	}
	return target
}
