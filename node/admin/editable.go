package admin

import (
	"cmp"
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/api/access"
	"dormouse/node/core/present"
)

// editableResources lists the resources that have an entity tag, apart from those of definitionRoutes; see conditional.go.
var editableResources = []editable{
	{read: "getUser", writes: "updateUser deleteUser", lockKey: usersLock},
	{
		read: "getCurrentUser", writes: "updateCurrentUser", lockKey: usersLock,
		only: "userName firstName lastName email phone enabled customProperties",
	},
	{read: "getPreferences", writes: "updatePreferences", lockKey: usersLock},
	{read: "getLoginPolicy", writes: "updateLoginPolicy", lockKey: usersLock},
	{read: "getTenant", writes: "updateTenant deleteTenant", merged: "customProperties", lockKey: usersLock},
	{read: "getOption", writes: "setOption deleteOption"},
	{read: "getDeviceDefaults", writes: "updateDeviceDefaults"},
	{read: "getPostOperations", writes: "setPostOperations"},
	{read: "getWaking", writes: "updateWaking deleteWaking", except: "callsToday failedToday lastFailure failures"},
	{read: "getSweep", writes: "setSweep", only: "enabled"},
	{read: "getRetentionRule", writes: "updateRetentionRule deleteRetentionRule", except: "warning"},
	{
		read: "getTrustedCertificate", writes: "updateTrustedCertificate removeTrustedCertificate",
		only: "fingerprint name status autoRegistrationEnabled",
	},

	{read: "getProtocol", writes: "deleteProtocol setMapping deleteMapping", lockKey: lockOfAll("device types")},
	{read: "getDecoder", writes: "updateDecoder deleteDecoder", except: "waiting dead redecoding lastRedecode mappings"},
	{read: "getAlarmRule", writes: "replaceAlarmRule deleteAlarmRule", except: "status"},
	{read: "getSubscription", writes: "updateSubscription deleteSubscription", except: "status"},
	{read: "getProfile", writes: "saveProfile deleteProfile", locate: locateProfile, lockKey: lockOfAll("profiles")},
	{
		read: "getCampaign", writes: "updateCampaign deleteCampaign",
		only: "name note firmware profile operationPrototype targets requires canary waves soak watch watchAlarms " +
			"silentAfter failAfter retries retryAfter start end limits window stop",
	},

	{
		read: "getManagedObject", writes: "updateManagedObject deleteManagedObject", lockKey: objectLock,
		except:   strings.Join(volatileMembers, " ") + " " + present.AlarmCountsFragment + " dormouse_Latest c8y_LatestMeasurements",
		unedited: reportedFragments,
	},
	{read: "getRegistration", writes: "updateRegistration deleteRegistration", except: "lastUpdated", merged: "attributes", lockKey: deviceLock},
	{read: "getCredentials", writes: "replaceCredentials deleteCredentials", except: "rotation"},
	{read: "getDesiredState", writes: "keepProfile stopKeepingProfile", only: "profile revision keep", lockKey: deviceLock},
}

// reportedFragments returns the fragments of a managed object that follow from the messages of its device.
func reportedFragments(object platform.Fragments) []string {
	registration := object.Get(present.RegistrationFragment)
	if registration == nil {
		return nil
	}
	names := []string{
		present.RegistrationFragment, "c8y_SupportedOperations", "c8y_Availability", "c8y_RequiredAvailability", "c8y_Connection",
		"c8y_Hardware", "c8y_Firmware", "c8y_SoftwareList", "c8y_Mobile", "c8y_SignalStrength", "dormouse_EndDevice",
	}
	var reported struct{ Objects []string }
	_ = json.Unmarshal(registration, &reported) // a user may have stored anything under this name
	hasLocationObject := slices.ContainsFunc(reported.Objects, func(path string) bool { return strings.HasPrefix(path+"/", "/6/") })
	if hasLocationObject {
		names = append(names, "c8y_Position")
	}
	return names
}

// tenantConcerned returns the tenant that the path of a request names, or else the caller's.
func tenantConcerned(r *http.Request) string {
	named := r.PathValue("tenant")
	if strings.HasPrefix(r.URL.Path, platform.TenantsPath+"/") {
		named = cmp.Or(named, r.PathValue("id"))
	}
	id, err := access.ParseTenantID(named)
	if err != nil || !callerOf(r).Permissions.Has(access.PlatformAdmin) {
		return callerOf(r).Tenant
	}
	return id
}

// usersLock is one lock for a tenant's own record and for its users, each of whom has several paths.
func usersLock(_ *site, r *http.Request) string { return tenantConcerned(r) + " users" }

// lockOfAll is one lock for all of a tenant's resources of one kind.
func lockOfAll(kind string) func(*site, *http.Request) string {
	return func(_ *site, r *http.Request) string { return callerOf(r).Tenant + " " + kind }
}

func objectLock(_ *site, r *http.Request) string {
	id, _ := objectID(r) // the handler rejects an invalid ID
	return callerOf(r).Tenant + " object " + id.String()
}

// deviceLock is the objectLock of a device that the path names by its ID or by its name.
func deviceLock(s *site, r *http.Request) string {
	id, _ := s.deviceNamed(r) // the handler rejects an unknown device
	return callerOf(r).Tenant + " object " + id.String()
}

// locateProfile takes the name of the profile that a POST saves from its body.
func locateProfile(r *http.Request, body []byte) {
	var named struct{ Name string }
	_ = json.Unmarshal(body, &named) // the handler rejects a malformed body
	r.SetPathValue("profile", named.Name)
}
